import type { Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { clusterNodes } from "../../support/nodes.ts";
import { acceptsWrite } from "../../support/local-kubectl.ts";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { waitUntilHealthy, rolesOf, statusOf } from "../../support/health.ts";

const HALF_PERIOD_MS = 10_000;
const DURATION_MS = 5 * MINUTE_MS;

const cluster = scenario({
  nodes: 4,
  up: ["--failed-server-grace", "20s"],
  minutes: 8,
  diskGib: 4,
  group: "long",
});

describe("a worker's link flaps", function () {
  this.timeout(4 * MINUTE_MS);

  const { lab } = cluster;
  let servers: readonly Machine[];
  let worker: Machine;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await waitUntilHealthy(lab);
    const roles = await rolesOf(lab);
    servers = roles.servers;
    worker = roles.workers[0] ?? expect.fail("no worker");
  });

  after(tearDownLab);

  it("every ten seconds for five minutes: no role changes, no other node is affected, and writes continue", async function () {
    this.timeout(DURATION_MS + 5 * MINUTE_MS);
    const before = await stableState();
    const failures: string[] = [];
    const until = performance.now() + DURATION_MS;
    let times = 0;
    for (; performance.now() < until; times += 1) {
      await lab.unplug(worker.number);
      await writeOnEachServer(failures);
      await lab.heal();
      await writeOnEachServer(failures);
    }
    console.log(`        (flapped ${times} times)`);
    expect(times).to.be.greaterThan(10);
    expect(failures, "failed writes").to.deep.equal([]);
    expect(await stableState()).to.deep.equal(before);
    await waitUntilHealthy(lab);
  });

  /** Writes once on each server, and waits for the rest of the ten seconds. */
  async function writeOnEachServer(failures: string[]): Promise<void> {
    const until = performance.now() + HALF_PERIOD_MS;
    for (const server of servers) if (!(await acceptsWrite(server))) failures.push(server.name);
    await delay(Math.max(0, until - performance.now()));
  }

  /** Returns the servers, the roles epoch, and each other node's last Ready transition. */
  async function stableState(): Promise<unknown> {
    const { name } = await statusOf(worker);
    const [server] = servers;
    const { autopilot } = (await statusOf(server ?? worker)).controlPlane;
    const nodes = (await clusterNodes()).filter(({ metadata }) => metadata.name !== name);
    const since = nodes.map(({ metadata, status }) => [
      metadata.name,
      status?.conditions?.find(({ type }) => type === "Ready")?.lastTransitionTime,
    ]);
    return { epoch: autopilot?.epoch, servers: autopilot?.servers, since };
  }
});
