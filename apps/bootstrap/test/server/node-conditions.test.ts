import { expect } from "chai";
import { planExposure, planIdentity, planMember } from "../../src/server/node-conditions.ts";

describe("planMember", () => {
  it("does not await a node that has left", () => {
    expect(planMember({ hasLeft: true, isAwaited: true })).to.include({ status: "False", reason: "Left" });
  });
});

describe("planIdentity", () => {
  const table = [
    { name: "the admitted key", admitted: "a", reported: "a", status: "True" },
    { name: "another key", admitted: "a", reported: "b", status: "False" },
    { name: "not admitted", admitted: undefined, reported: "a", status: "False" },
    { name: "not reported yet", admitted: "a", reported: undefined, status: "Unknown" },
  ];
  for (const { name, admitted, reported, status } of table) {
    it(name, () => {
      expect(planIdentity(admitted, reported).status).to.equal(status);
    });
  }
});

describe("planExposure", () => {
  it("returns no condition while no revoked server's keys are in use", () => {
    expect(planExposure([])).to.equal(undefined);
  });

  it("names the servers, and the guide", () => {
    const condition = planExposure(["n-a", "n-b"]);
    expect(condition).to.include({ status: "True", reason: "ServerRevoked" });
    expect(condition?.message).to.include("n-a, n-b").and.include("docs/guides/revoking-nodes.md");
  });
});
