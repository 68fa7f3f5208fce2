import { DrainRecovery, type DrainInputs, type NodeView } from "@cluster-os/slurm";
import { expect } from "chai";

const FULL = { node: "n-a", reason: "cluster-os: the disk is full" };
const RESUME = { kind: "resume", node: "n-a" };

function node(reason: string, states = ["IDLE", "DRAIN"], reasonBy = "root"): NodeView {
  return { name: "n-a", states, reason, reasonBy, comment: "" };
}

function inputs(view: NodeView, change: Partial<DrainInputs> = {}, launchFailed: number[] = []): DrainInputs {
  const queue = { counts: { running: 0, pending: 0 }, running: [], launchFailed };
  return { nodes: [view], desired: [], queue, slurmConf: "", now: 0, ...change };
}

/** Returns the seconds at which any action is planned, while the inputs stay the same. */
function actionTimes(unchanged: DrainInputs, seconds = 300): number[] {
  const recovery = new DrainRecovery();
  return [...Array(seconds).keys()].filter(
    (at) => recovery.plan({ ...unchanged, now: at * 1000 }).length > 0,
  );
}

describe("DrainRecovery", () => {
  for (const reason of [
    "SlurmdSpoolDir is full",
    "batch job complete failure : Not responding",
    "Kill task failed",
    "Prolog error",
    "Low RealMemory (reported:1 < 100.00% of configured:2)",
    "gres/gpu count reported lower than configured (0 < 1)",
  ])
    it(`names the cause of "${reason}", or retries with backoff`, () => {
      const actions = new DrainRecovery().plan(inputs(node(reason), { desired: [FULL] }));
      expect(actions).to.deep.equal([{ kind: "drain", ...FULL }]);
      expect(actionTimes(inputs(node(reason)))).to.deep.equal([30, 90, 210]);
    });

  it("releases held jobs when it resumes a node", () => {
    const actions = new DrainRecovery().plan(inputs(node(FULL.reason), {}, [7]));
    expect(actions).to.deep.equal([RESUME, { kind: "release", job: 7 }]);
  });

  it("gives up on a job that never launches", () => {
    expect(actionTimes(inputs(node("", ["IDLE"]), {}, [7]), 20_000)).to.deep.equal([30, 90, 210, 450]);
  });

  it("waits while the failure persists", () => {
    expect(actionTimes(inputs(node("Kill task failed", ["DRAIN", "COMPLETING"])))).to.deep.equal([]);
    expect(actionTimes(inputs(node(FULL.reason, ["DRAIN", "INVALID_REG"])))).to.deep.equal([]);
  });

  for (const view of [
    node("new fan"),
    node("new fan : batch job complete failure", undefined, "slurm"),
    node("Kill task failed twice, check the disk"),
    node("new fan", ["DOWN"]),
    node("new fan : Not responding", ["DOWN", "NOT_RESPONDING"], "slurm"),
    node("new fan", ["IDLE", "FAIL"]),
  ])
    it(`leaves an administrator's ${view.states.join("+")} "${view.reason}"`, () => {
      for (const desired of [[], [FULL]]) expect(actionTimes(inputs(view, { desired }))).to.deep.equal([]);
    });

  it("leaves the node and the job that a site's Prolog rejected", () => {
    expect(actionTimes(inputs(node("Prolog error"), { slurmConf: "prolog=/x\n" }, [7]))).to.deep.equal([]);
  });

  it("ignores the reason that an earlier drain left behind", () => {
    for (const stale of ["new fan", FULL.reason]) {
      const recovery = new DrainRecovery();
      const failed = node(`${stale} : batch job complete failure`, undefined, "slurm");
      recovery.plan(inputs(node(stale, ["IDLE"])));
      expect(recovery.plan(inputs(failed))).to.deep.equal([]);
      expect(recovery.plan(inputs(failed, { now: 30_000 }))).to.deep.equal([RESUME]);
    }
  });

  it("restores an administrator's reason that slurmd overwrote, unless the node was resumed", () => {
    const recovery = new DrainRecovery();
    const overwritten = inputs(node("SlurmdSpoolDir is full"), { desired: [FULL] });
    recovery.plan(inputs(node("new fan")));
    expect(recovery.plan(overwritten)).to.deep.equal([{ kind: "drain", node: "n-a", reason: "new fan" }]);
    recovery.plan(inputs(node("", ["IDLE"])));
    expect(recovery.plan(overwritten)).to.deep.equal([{ kind: "drain", ...FULL }]);
  });
});
