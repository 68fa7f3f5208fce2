import { Lab, type Machine } from "@cluster-os/lab";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { LAB } from "../../support/cluster-os.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { writes } from "../../support/own-api.ts";
import { bootAnew, endLab, MINUTE_MS } from "../../support/scenario.ts";
import { becomeWell, rolesOf, statusOf } from "../../support/well.ts";

const HALF_MS = 10_000;
const FOR_MS = 5 * MINUTE_MS;

describe("a worker's cable is loose", function () {
  this.timeout(4 * MINUTE_MS);

  const lab = new Lab({ name: LAB });
  let servers: readonly Machine[];
  let worker: Machine;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4, "--failed-server-grace", "20s");
    await becomeWell(lab);
    const roles = await rolesOf(lab);
    servers = roles.servers;
    worker = roles.workers[0] ?? expect.fail("no worker");
  });

  after(endLab);

  it("out and in every ten seconds for five minutes: no role moves, no other node notices, and writes go on", async function () {
    this.timeout(FOR_MS + 5 * MINUTE_MS);
    const before = await others();
    const refusals: string[] = [];
    const until = performance.now() + FOR_MS;
    let times = 0;
    for (; performance.now() < until; times += 1) {
      await lab.unplug(worker.number);
      await hold(refusals);
      await lab.heal();
      await hold(refusals);
    }
    console.log(`        (out and in ${times} times)`);
    expect(times).to.be.greaterThan(10);
    expect(refusals, "writes that were refused").to.deep.equal([]);
    expect(await others()).to.deep.equal(before);
    await becomeWell(lab);
  });

  /** Ten seconds, in which each server is asked to write once. */
  async function hold(refusals: string[]): Promise<void> {
    const until = performance.now() + HALF_MS;
    for (const server of servers) if (!(await writes(server))) refusals.push(server.name);
    await delay(Math.max(0, until - performance.now()));
  }

  /** Who serves by which decision, and since when each of the others is Ready. */
  async function others(): Promise<unknown> {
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
