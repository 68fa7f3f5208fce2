import type { AutopilotPlan } from "@cluster-os/election";
import { expect } from "chai";
import { Timeouts } from "@cluster-os/std";
import { AutopilotPace } from "../../src/server/autopilot/pace.ts";

describe("autopilot's pace", () => {
  const last = { at: 60_000, isLeader: false, plan: { isSettled: true } as AutopilotPlan };
  let pace: AutopilotPace;

  beforeEach(() => {
    pace = new AutopilotPace(Timeouts.DEFAULT);
    pace.skips(false, undefined, "same", 0);
  });

  it("lets a follower skip reconcile passes, for under ten seconds", () => {
    expect([62_000, 70_000].map((now) => pace.skips(false, last, "same", now))).to.deep.equal([true, false]);
  });

  it("skips passes for longer on a slow node", () => {
    const slow = new AutopilotPace(new Timeouts(10));
    slow.skips(false, undefined, "same", 0);
    const idle = { ...last, at: 600_000 };
    expect([680_000, 700_000].map((now) => slow.skips(false, idle, "same", now))).to.deep.equal([
      true,
      false,
    ]);
  });

  it("lets the leader skip passes too", () => {
    expect(pace.skips(true, { ...last, isLeader: true }, "same", 62_000)).to.equal(true);
  });

  it("skips none on a new leader, while servers change, or after an input has changed", () => {
    expect(pace.skips(true, last, "same", 62_000)).to.equal(false);
    expect(pace.skips(false, { ...last, plan: {} as AutopilotPlan }, "same", 62_000)).to.equal(false);
    expect(pace.skips(false, last, "a node failed", 62_000)).to.equal(false);
  });

  it("skips none after it was woken", () => {
    pace.skips(false, last, "same", 62_000);
    pace.wake(63_000);
    expect(pace.skips(false, last, "same", 64_000)).to.equal(false);
  });
});
