import { findCondition, type AutopilotStatus, type ClusterStatus } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { clusterNodes, etcdVoters, isReady } from "../../support/nodes.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";

const CONFIG_FILE = "/etc/cluster-os/cluster-os.yaml";

/** The expected number of voters for each cluster size. */
const SIZES = [
  { machines: 2, voters: 1 },
  { machines: 3, voters: 3 },
  // Five voters need at least seven nodes.
  { machines: 5, voters: 3 },
] as const;

const cluster = scenario({ nodes: 1, up: ["--expect", "1"], minutes: 15, diskGib: 5, group: "long" });

describe("a cluster that grows from one machine to five and shrinks to three", function () {
  this.timeout(12 * MINUTE_MS);

  const { lab } = cluster;
  let config = "";
  const written: string[] = [];
  const departed: number[] = [];

  before("one machine boots", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    const [first] = await lab.machines();
    config = await (first ?? expect.fail("no machine")).run(["cat", CONFIG_FILE]);
  });

  after(tearDownLab);

  it("one machine is a cluster with one voter", async () => {
    expect(await etcdVoters(1)).to.have.length(1);
    await write("one");
  });

  for (const { machines, voters } of SIZES)
    it(`${machines} machines have ${voters} voters`, async () => {
      while ((await lab.machines()).length < machines) await lab.add(config);
      await timed("all are Ready", () => areReady(machines), 8 * MINUTE_MS);
      await timed(`${voters} voters`, () => haveVoters(voters), 8 * MINUTE_MS);
      await timed("autopilot has settled", () => isSettled(voters), 2 * MINUTE_MS);
      await write(`at-${machines}`);
    });

  it("two servers that leave, etcd's leader first, are replaced as voters by the workers", async () => {
    for (let left = 0; left < 2; left += 1) {
      const leader = await leaderMachine();
      departed.push(leader.number);
      await timed(`m${leader.number} has left`, async () =>
        /has left/.test(await must(["leave", leader.name])),
      );
      await timed("three voters", () => haveVoters(3), 4 * MINUTE_MS);
    }
    await timed("autopilot has settled", () => isSettled(3), 2 * MINUTE_MS);
    // clusternode-operator's leader may have run on a node that left. Its standby waits for the Lease to expire.
    await eventually("the nodes' readiness", async () => {
      const reasons = (await clusterNodes()).map(
        ({ status }) => findCondition(status?.conditions, "Ready")?.reason,
      );
      expect(reasons).to.have.members(["Left", "Left", "NodeReady", "NodeReady", "NodeReady"]);
    });
  });

  it("SLURM's state has moved to the three remaining nodes", () => timed("three replicas", isFailoverReady));

  it("the objects that were written at each size still exist", async () => {
    for (const name of written)
      expect(await must(["kubectl", "get", "configmap", name, "--output=name"])).to.include(name);
  });

  async function write(name: string): Promise<void> {
    await must(["kubectl", "create", "configmap", name]);
    written.push(name);
  }

  /** Checks the voter count on the first node whose etcd responds. Former and future servers have none. */
  async function haveVoters(count: number): Promise<boolean> {
    for (const { number } of (await lab.machines()).filter((one) => !departed.includes(one.number))) {
      const voters = await etcdVoters(number).catch((): readonly string[] => []);
      if (voters.length > 0) return voters.length === count;
    }
    return false;
  }

  async function leaderMachine(): Promise<Machine> {
    const { controlPlane } = JSON.parse(await must(["status", "-o", "json"])) as ClusterStatus;
    const { leader = "" } = controlPlane;
    for (const machine of await lab.machines())
      if ((await machine.run(["hostname"])).trim() === leader) return machine;
    return expect.fail(`no machine matches etcd's leader ${leader}`);
  }
});

async function areReady(count: number): Promise<boolean> {
  const nodes = await clusterNodes().catch(() => []);
  return nodes.length === count && nodes.every(isReady);
}

async function isSettled(wanted: number): Promise<boolean> {
  const { exitCode } = await clusterOs(["kubectl", "get", "--raw=/readyz"]);
  const { action, wanted: now } = await plan();
  return exitCode === 0 && action === "nothing" && now === wanted;
}

async function plan(): Promise<AutopilotStatus> {
  return JSON.parse(await must(["plan", "-o", "json"])) as AutopilotStatus;
}
