import { expect } from "chai";
import { outcomeOf } from "../scenarios/conformance/report.ts";

const spec = (State: string, LeafNodeText: string, Message?: string) => ({
  ContainerHierarchyTexts: LeafNodeText === "" ? null : ["[sig-network] DNS"],
  LeafNodeType: LeafNodeText === "" ? "SynchronizedBeforeSuite" : "It",
  LeafNodeText,
  State,
  ...(Message !== undefined && { Failure: { Message } }),
});
const outcome = (...SpecReports: object[]) => outcomeOf(JSON.stringify([{ SpecReports }]));

describe("the report of the conformance tests", () => {
  it("counts neither the suite's setup nor the tests that were not selected", () => {
    expect(
      outcome(spec("passed", ""), spec("passed", "a"), spec("skipped", "b"), spec("skipped", "c", "IPv6")),
    ).to.deep.equal({ passed: ["[sig-network] DNS a"], failed: [], skipped: ["[sig-network] DNS c: IPv6"] });
  });

  it("counts a timeout and a failed setup as failures", () => {
    expect(outcome(spec("failed", "", "no node is ready"), spec("timedout", "a")).failed).to.deep.equal([
      "SynchronizedBeforeSuite: no node is ready",
      "[sig-network] DNS a: timedout",
    ]);
  });
});
