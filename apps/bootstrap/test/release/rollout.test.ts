import { expect } from "chai";
import { mayHaveJobs } from "../../src/release/plan.ts";
import { SimulatedCluster } from "./simulated-cluster.ts";

const upgradesOf = (...names: readonly string[]) =>
  names.flatMap((name) => [`install ${name}`, `confirm ${name}`]);
const ALL = upgradesOf("w4", "w5", "s2", "s3", "s1");

let cluster: SimulatedCluster;
const reset = (): void => void (cluster = new SimulatedCluster());

async function expectOutcome(state: string, what: string, events: readonly string[]): Promise<void> {
  await cluster.run();
  expect([cluster.rollout.state, cluster.events]).to.deep.equal([state, events]);
  expect(cluster.rollout.what).to.include(what);
}

describe("the rollout of a release", () => {
  beforeEach(reset);

  it("upgrades one node at a time, workers first and the leader last, while jobs run", async () => {
    cluster.node("w4").hasJobs = true;
    await expectOutcome("done", "all nodes", ALL);
    expect(cluster.lockHolder).to.equal(undefined);
  });

  it("continues when the leader restarts before it has stored a step, at every step", async () => {
    for (let passes = 0; passes < 50; passes += 1) {
      reset();
      await cluster.run(passes);
      const stored = cluster.rollout;
      await cluster.run(1);
      cluster.rollout = stored;
      cluster.elect(cluster.leader);
      await expectOutcome("done", "all nodes", ALL);
    }
  });

  it("changes no node if the last one rejects the bundle", async () => {
    cluster.node("s1").rejection = "too little disk space";
    await expectOutcome("stopped", "s1: too little disk space", []);
  });

  it("changes no node if one would skip a release", async () => {
    cluster.node("w5").version = "0.1.9";
    await expectOutcome("stopped", "0.3.0 skips a release", []);
  });

  for (const [defect, what] of [
    ["silent", "w4: rolled back (last seen: its bootstrap does not respond)"],
    ["crashing", "w4: rolled back"],
    ["no SLURM", "SlurmRegistered is not True"],
  ] as const) {
    it(`stops at the first node if the release is broken (${defect}), until a new request`, async () => {
      cluster.node("w4").defect = defect;
      await expectOutcome("stopped", what, ["install w4"]);
      cluster.node("w4").defect = undefined;
      cluster.rollout = {
        ...cluster.rollout,
        state: "upgrading",
        release: { ...cluster.rollout.release, id: "2" },
      };
      await expectOutcome("done", "all nodes", ["install w4", ...ALL]);
    });
  }

  for (const [what, block, events] of [
    ["paused", () => (cluster.pause = "maintenance"), []],
    ["etcd is down", () => (cluster.etcdProblem = "etcd is down"), []],
    ["s3 is unreachable", () => (cluster.node("s3").isAlive = false), []],
    ["changing the control plane", () => (cluster.lockHolder = "other"), upgradesOf("w4", "w5")],
  ] as const) {
    it(`waits: ${what}`, async () => {
      block();
      await expectOutcome("waiting", what, events);
    });
  }

  it("upgrades older nodes that return or join, and skips nodes that are newer or reject the bundle", async () => {
    cluster.node("w4").isAlive = false;
    await expectOutcome("done", "w4 is upgraded when it returns", ALL.slice(2));
    cluster.node("w4").isAlive = true;
    cluster.node("w6").version = "0.4.0";
    cluster.node("w7").rejection = "disk full";
    cluster.node("w8");
    await expectOutcome("done", "w7: disk full", [...ALL.slice(2), ...upgradesOf("w4", "w8")]);
  });
});

describe("a release that needs a reboot", () => {
  beforeEach(() => {
    reset();
    cluster.node("w5").needsReboot = true;
  });

  it("waits for jobs, pods and storage on that node only", async () => {
    cluster.node("w5").hasJobs = true;
    cluster.pods = "a notebook";
    cluster.storage = "wait";
    await expectOutcome("waiting", "SLURM jobs", upgradesOf("w4"));
    expect([...cluster.cordoned]).to.deep.equal(["w5"]);
    cluster.node("w5").hasJobs = false;
    await expectOutcome("waiting", "a notebook", upgradesOf("w4"));
    cluster.pods = undefined;
    await expectOutcome("waiting", "storage needs it", upgradesOf("w4"));
    cluster.storage = "yes";
    await expectOutcome("done", "all nodes", ALL);
    expect(cluster.cordoned.size).to.equal(0);
  });

  it("changes no node until a stall of storage is accepted", async () => {
    cluster.storage = "confirm";
    await expectOutcome("stopped", "--yes", []);
    cluster.rollout = { ...cluster.rollout, state: "upgrading", acceptStall: true };
    await expectOutcome("done", "all nodes", ALL);
  });

  it("never reboots a node that was not drained", async () => {
    await cluster.run(5);
    cluster.node("s2").needsReboot = true;
    await expectOutcome("stopped", "was not drained", upgradesOf("w4", "w5"));
  });

  it("keeps a node cordoned after a cancellation until it has rolled back", async () => {
    while (!cluster.node("w5").attempt) await cluster.run(1);
    cluster.rollout = { ...cluster.rollout, state: "none" };
    await cluster.run(5);
    expect(cluster.cordoned.size).to.equal(1);
    await cluster.run();
    expect([cluster.cordoned.size, cluster.node("w5").attempt?.phase]).to.deep.equal([0, "failed"]);
  });

  it("considers a node free of jobs only when SLURM has drained it", () => {
    const views = [[], ["IDLE"], ["MIXED", "DRAIN"], ["IDLE", "COMPLETING", "DRAIN"], ["IDLE", "DRAIN"]];
    const free = views.filter((states) => !mayHaveJobs({ slurmd: { state: "Running" }, view: { states } }));
    expect([free, mayHaveJobs(undefined)]).to.deep.equal([[["IDLE", "DRAIN"]], false]);
  });
});
