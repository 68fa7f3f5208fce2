import type { NodeStatus } from "@cluster-os/api";
import { expect } from "chai";
import { observe } from "../src/site.ts";
import { pickBestInformed } from "../src/best-informed.ts";
import { FakeMachine, nodeStatus, revoked } from "./support.ts";

const STARTING: Partial<NodeStatus> = { lifecycle: "join", role: "worker" };
const { clusterId: _, ...ALONE } = nodeStatus(1, STARTING);

const CASES: readonly {
  readonly title: string;
  readonly answers: readonly (NodeStatus | Error)[];
  readonly expected: string | undefined;
}[] = [
  { title: "undefined if none responds", answers: [new Error("silent")], expected: undefined },
  { title: "one that responds", answers: [new Error("silent"), ALONE], expected: "m2" },
  { title: "a member", answers: [ALONE, nodeStatus(2, { role: "worker" })], expected: "m2" },
  { title: "a server", answers: [nodeStatus(1, { role: "worker" }), nodeStatus(2)], expected: "m2" },
  {
    title: "a running server",
    answers: [nodeStatus(1, { lifecycle: "converge" }), nodeStatus(2)],
    expected: "m2",
  },
  {
    title: "a worker rather than a server that was revoked",
    answers: [revoked(nodeStatus(1)), nodeStatus(2, { role: "worker" })],
    expected: "m2",
  },
  { title: "a revoked node if there is no other", answers: [revoked(nodeStatus(1))], expected: "m1" },
];

describe("the best-informed machine", () => {
  for (const { title, answers, expected } of CASES) {
    it(`is ${title}`, async () => {
      const machines = answers.map((answer, at) => new FakeMachine(at + 1, answer));
      expect(pickBestInformed(machines, await observe(machines))?.name).to.equal(expected);
    });
  }
});
