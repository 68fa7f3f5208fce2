import { setImmediate } from "node:timers/promises";
import { expect } from "chai";
import {
  mayHaveJobs,
  reasonToReject,
  rolloutToAdvance,
  rolloutToShow,
} from "../../../src/upgrades/release/plan.ts";
import { dryRun } from "../../../src/upgrades/release/report.ts";
import { SimulatedCluster, UPDATE } from "./simulated-cluster.ts";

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
    ["unresponsive", "w4: rolled back (last seen: its bootstrap does not respond)"],
    ["crashing", "w4: rolled back"],
    ["no GPU", "last seen: a GPU is gone"],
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

  for (const name of ["s6", "w6"])
    it(`does not wait for ${name}, which has not joined Kubernetes, and upgrades it once it has`, async () => {
      cluster.node(name).hasJoined = false;
      await expectOutcome("done", `${name} has not joined Kubernetes`, ALL);
      cluster.node(name).hasJoined = true;
      await expectOutcome("done", "all nodes are upgraded", [...ALL, ...upgradesOf(name)]);
    });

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

  it("keeps the control plane locked for a rebooting server, but not for one that never returns", async () => {
    cluster.node("s2").needsReboot = true;
    while (!cluster.node("s2").attempt) await cluster.run(1);
    cluster.node("s2").isAlive = false;
    const isRenewedAfter = async (passes: number): Promise<boolean> => {
      await cluster.run(passes);
      cluster.lockHolder = undefined;
      await cluster.run(1);
      return cluster.lockHolder !== undefined;
    };
    expect([await isRenewedAfter(5), await isRenewedAfter(10)]).to.deep.equal([true, false]);
  });

  it("considers a node free of jobs only when SLURM has drained it", () => {
    const views = [[], ["IDLE"], ["MIXED", "DRAIN"], ["IDLE", "COMPLETING", "DRAIN"], ["IDLE", "DRAIN"]];
    const free = views.filter((states) => !mayHaveJobs({ slurmd: { state: "Running" }, view: { states } }));
    expect([free, mayHaveJobs(undefined)]).to.deep.equal([[["IDLE", "DRAIN"]], false]);
  });
});

describe("the rollout of Debian's updates", () => {
  beforeEach(() => {
    reset();
    cluster.rollout = { ...cluster.rollout, release: UPDATE };
  });

  it("updates the nodes that need it while jobs run, and names what it left out", async () => {
    Object.assign(cluster.node("w4"), { hasJobs: true, heldBack: ["slurmd 25.05"] });
    cluster.node("w5").isAlive = false;
    cluster.node("s2").hasUpdates = false;
    await expectOutcome("done", "w5 is offline and was left out", upgradesOf("w4", "s3", "s1"));
    expect([cluster.rollout.heldBack, cluster.node("s2").isUpdateRecorded]).to.deep.equal([
      ["slurmd 25.05"],
      true,
    ]);
  });

  it("serves a node that returns and one that joins, and leaves one without a mirror in service", async () => {
    cluster.rollout = { ...cluster.rollout, includesLateNodes: true };
    cluster.node("w5").isAlive = false;
    await expectOutcome("done", "w5 is upgraded when it returns", upgradesOf("w4", "s2", "s3", "s1"));
    cluster.events.length = 0;
    cluster.node("w5").isAlive = true;
    Object.assign(cluster.node("w6"), { rejection: "no mirror", needsReboot: true });
    expect(rolloutToAdvance(undefined, cluster.rollout, () => ["w5"])).to.equal(cluster.rollout);
    await expectOutcome("done", "w6: no mirror", upgradesOf("w5"));
    expect(cluster.cordoned.size).to.equal(0);
    cluster.node("w6").rejection = undefined;
    cluster.node("w6").bootstrap.forgetFailedUpdate();
    await expectOutcome("done", "all nodes", upgradesOf("w5", "w6"));
  });

  it("changes only the named nodes", async () => {
    cluster.rollout = { ...cluster.rollout, only: ["w5"] };
    cluster.node("s1").rejection = "it has no NVIDIA card";
    await expectOutcome("done", "all nodes", upgradesOf("w5"));
  });

  for (const [needsReboot, events] of [
    [true, upgradesOf("w5", "s1", "w4", "s3", "s2")],
    [false, ALL],
  ] as const)
    it(`starts with Ceph's monitors only if nodes reboot into a new Ceph (${needsReboot})`, async () => {
      cluster.monitors = ["s1", "w5"];
      Object.assign(cluster.node("w4"), { hasCeph: true, needsReboot });
      await expectOutcome("done", "all nodes", events);
    });

  it("names the setting when a scheduled update would stall storage", async () => {
    cluster.rollout = { ...cluster.rollout, isScheduled: true };
    cluster.node("s2").needsReboot = true;
    cluster.storage = "confirm";
    await expectOutcome("stopped", "spec.debianUpdates.acceptStall", []);
  });

  it("lists each node's changes in a dry run, and records no update", async () => {
    const plan = async () => dryRun(UPDATE, await cluster.access.nodes(), cluster.access, setImmediate);
    cluster.node("s1").hasUpdates = false;
    const { state, nodes } = await plan();
    expect([state, nodes.map(({ changes }) => changes?.length)]).to.deep.equal(["planned", [0, 1, 1, 1, 1]]);
    expect([cluster.events, cluster.node("s1").isUpdateRecorded]).to.deep.equal([[], false]);
    cluster.node("w6").rejection = "no mirror";
    expect(await plan()).to.include({ state: "stopped", what: "w6: no mirror" });
  });

  it("shares the cluster with the last bundle, one node at a time", () => {
    const update = cluster.rollout;
    const bundle = { ...new SimulatedCluster().rollout, state: "done" as const, upgraded: ["s1"] };
    const turn = { node: "w4", needsReboot: true };
    const [done, stuck] = [
      { ...update, state: "done" as const },
      { ...update, state: "stopped" as const, turn },
    ];
    const late = { ...bundle, state: "upgrading" as const, turn };
    const joined = () => ["s1", "w4"];
    expect(rolloutToAdvance(bundle, update, joined)).to.equal(update);
    expect(rolloutToAdvance(bundle, stuck, joined)).to.equal(stuck);
    expect(rolloutToAdvance(late, update, joined)).to.equal(late);
    expect(rolloutToAdvance(bundle, done, joined)).to.equal(bundle);
    expect(rolloutToAdvance(bundle, done, () => ["s1"])).to.equal(undefined);
    expect([rolloutToShow([bundle, done]), rolloutToShow([late, done])]).to.deep.equal([done, late]);
    expect(reasonToReject([bundle, update])).to.include("a Debian update is in progress");
    expect(reasonToReject([bundle, stuck])).to.include("w4 is not back");
    expect(reasonToReject([bundle, { ...stuck, turn: undefined }])).to.equal(undefined);
  });
});
