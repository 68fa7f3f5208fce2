import { expect } from "chai";
import { renderRun, type RoundResult } from "../report.ts";

const ROUND: RoundResult = {
  round: { number: 1, faults: [{ kind: "kill", machine: 1, program: "etcd" }], heldS: 12 },
  faults: ["etcd killed on m1"],
  writes: { acknowledged: 40, refused: 2, longestGapMs: 3_400 },
  homeWrites: { acknowledged: 31, refused: 4, longestGapMs: 61_000 },
  recoveryMs: 9_600,
  violations: [],
};
const RUN = { seed: 7, machines: 5, minutes: 30, commit: "abc1234" };

describe("the chaos report", () => {
  it("lists the faults and totals of a run without violations", () => {
    const text = renderRun({ ...RUN, rounds: [ROUND] });
    expect(text).to.include("`make test-chaos SEED=7 MINUTES=30 NODES=5` at abc1234: 1 round on 5");
    expect(text).to.include("| 1 | etcd killed on m1 | 12 s | 40 / 2 | 3 s | 31 / 4 | 61 s | 10 s |");
    expect(text).to.include("API writes: 40 acknowledged, 2 failed");
    expect(text).to.include("Flushed writes to /home: 31 acknowledged, 4 failed");
    expect(text).to.include("Recovery time after the faults ended: median 10 s, maximum 10 s.");
    expect(text).to.include("Violations: none.");
  });

  it("lists violations, and marks a round that did not recover", () => {
    const { recoveryMs: _, ...unrecovered } = ROUND;
    const lost = { ...unrecovered, violations: ["acknowledged writes were lost: write-3"] };
    const text = renderRun({ ...RUN, rounds: [lost] });
    expect(text).to.include("Violations: in round 1, acknowledged writes were lost: write-3.");
    expect(text).to.include("| not recovered |").and.include("no round recovered");
  });
});
