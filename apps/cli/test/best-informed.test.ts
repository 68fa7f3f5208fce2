import type { NodeStatus } from "@cluster-os/api";
import { expect } from "chai";
import { pickBestInformed } from "../src/cluster/best-informed.ts";
import { observe } from "../src/cluster/site.ts";
import { FakeMachine, nodeStatus, revoked } from "./support.ts";

const STARTING: Partial<NodeStatus> = { lifecycle: "join", role: "worker" };
const { clusterId: _, ...ALONE } = nodeStatus(1, STARTING);

const CASES: readonly {
  readonly title: string;
  readonly responses: readonly (NodeStatus | Error)[];
  readonly expected: string | undefined;
}[] = [
  { title: "undefined if none responds", responses: [new Error("timed out")], expected: undefined },
  { title: "one that responds", responses: [new Error("timed out"), ALONE], expected: "m2" },
  { title: "a member", responses: [ALONE, nodeStatus(2, { role: "worker" })], expected: "m2" },
  { title: "a server", responses: [nodeStatus(1, { role: "worker" }), nodeStatus(2)], expected: "m2" },
  {
    title: "a running server",
    responses: [nodeStatus(1, { lifecycle: "converge" }), nodeStatus(2)],
    expected: "m2",
  },
  {
    title: "a worker rather than a server that was revoked",
    responses: [revoked(nodeStatus(1)), nodeStatus(2, { role: "worker" })],
    expected: "m2",
  },
  { title: "a revoked node if there is no other", responses: [revoked(nodeStatus(1))], expected: "m1" },
];

describe("the best-informed machine", () => {
  for (const { title, responses, expected } of CASES) {
    it(`is ${title}`, async () => {
      const machines = responses.map((response, at) => new FakeMachine(at + 1, response));
      expect(pickBestInformed(machines, await observe(machines))?.name).to.equal(expected);
    });
  }
});
