import { expect } from "chai";
import { hiddenOutages, type StatusSample } from "../status-invariant.ts";

const sample = (seconds: number, change: Partial<StatusSample> = {}): StatusSample => ({
  ...{ machine: "m1", probe: "a job", failingSinceMs: 0, atMs: seconds * 1000, namesProblem: false },
  ...change,
});

describe("the invariant of status", () => {
  it("reports once an outage of two minutes for which status names no problem", () => {
    expect(hiddenOutages([sample(120), sample(150), sample(180)])).to.deep.equal([
      "a job had failed on m1 for 150 s, but status named no problem",
    ]);
  });

  it("accepts a shorter outage, a named one, and the last moment of one", () => {
    const named = { namesProblem: true };
    expect(hiddenOutages([sample(60), sample(90), sample(120)])).to.deep.equal([]);
    expect(hiddenOutages([sample(120, named), sample(150, named), sample(180)])).to.deep.equal([]);
  });

  it("keeps machines, probes and outages apart", () => {
    const others = [{ machine: "m2" }, { probe: "a write to /home" }, { failingSinceMs: 1 }];
    expect(hiddenOutages([sample(120), ...others.map((other) => sample(300, other))])).to.deep.equal([]);
  });
});
