import { expect } from "chai";
import { failuresOf, renderRun, type RoundResult } from "../report.ts";

const ROUND: RoundResult = {
  round: { number: 1, faults: [{ kind: "kill", machine: 1, daemon: "etcd" }], durationS: 12 },
  faults: ["etcd killed on m1"],
  writes: { acknowledged: 40, failed: 2, longestGapMs: 3_400 },
  homeWrites: { acknowledged: 31, failed: 4, longestGapMs: 61_000 },
  recoveryMs: 9_600,
  loans: { replaced: 2, verified: 6 },
  snapshots: { snapshots: 1, files: 25, isDuringFaults: true },
  violations: [],
};
const FINAL = { snapshots: 1, files: 25, violations: [] };
const RUN = { seed: 7, nodes: 5, minutes: 30, commit: "abc1234" };

describe("the chaos report", () => {
  it("lists the faults and totals of a run without violations", () => {
    const text = renderRun({ ...RUN, rounds: [ROUND], finalCheck: FINAL });
    expect(text).to.include("`make test-chaos SEED=7 MINUTES=30 NODES=5` at abc1234: 1 round on 5");
    expect(text).to.include(
      "| 1 | etcd killed on m1 | 12 s | 40 / 2 | 3 s | 31 / 4 | 61 s | 10 s | 2 / 6 | during faults | 1 / 25 |",
    );
    expect(text).to.include(
      "Loans: 6 checked, 1 of them for new pods after a recovery. Pods replaced during faults: 2.",
    );
    expect(text).to.include(
      "1 checked, 1 of them acknowledged during faults. The final check compared 25 files in 1",
    );
    expect(text).to.include("API writes: 40 acknowledged, 2 failed");
    expect(text).to.include("Flushed writes to /home: 31 acknowledged, 4 failed");
    expect(text).to.include("Recovery time after the faults were reverted: median 10 s, maximum 10 s.");
    expect(text).to.include("Violations: none.");
  });

  it("lists violations, and marks a round that did not recover", () => {
    const { recoveryMs: _, loans: _loans, snapshots: _snapshots, ...unrecovered } = ROUND;
    const lost = { ...unrecovered, violations: ["acknowledged writes were lost: write-3"] };
    const text = renderRun({ ...RUN, rounds: [lost] });
    expect(text).to.include("Violations: in round 1, acknowledged writes were lost: write-3.");
    expect(text).to.include("| not recovered | - | - | - |").and.include("no round recovered");
  });

  it("names the guests' driver, and counts the jobs", () => {
    const rounds = [
      { ...ROUND, jobs: { durable: 2, completed: 1 } },
      { ...ROUND, jobs: { durable: 3, completed: 3 } },
    ];
    expect(renderRun({ ...RUN, guestDriver: "uml", rounds }))
      .to.include("NODES=5 DRIVER=uml`")
      .and.include("3 durable ones and the output of 4 completed ones");
  });

  it("fails a run in which nothing was checked", () => {
    expect(failuresOf({ rounds: [ROUND], finalCheck: FINAL })).to.deep.equal([]);
    const none = { acknowledged: 0, failed: 9, longestGapMs: 0 };
    const idle = { ...ROUND, writes: none, homeWrites: none, loans: { replaced: 0, verified: 0 } };
    expect(failuresOf({ rounds: [idle], finalCheck: { ...FINAL, snapshots: 0 } })).to.deep.equal([
      "no API write was checked",
      "no write to /home was checked",
      "no loan was checked",
      "no snapshot was checked",
    ]);
    expect(renderRun({ ...RUN, rounds: [ROUND] })).to.include("Violations: no snapshot was checked.");
  });

  it("fails a run whose final check finds a violation", () => {
    const finalCheck = { ...FINAL, violations: ["a file is damaged"] };
    expect(failuresOf({ rounds: [ROUND], finalCheck })).to.deep.equal([
      "after the last round, a file is damaged",
    ]);
  });
});
