import { planDuplicateJobs, type NodeView, type DuplicateJobAction } from "@cluster-os/slurm";
import { expect } from "chai";

const duplicateJobNode = (name: string, states = ["IDLE", "DRAIN"], reasonBy = "slurm"): NodeView => ({
  name,
  states,
  reason: "Duplicate jobid",
  reasonBy,
  comment: "",
});

describe("planDuplicateJobs", () => {
  const cases: readonly {
    readonly name: string;
    readonly nodes: readonly NodeView[];
    readonly held: readonly number[];
    readonly expected: readonly DuplicateJobAction[];
  }[] = [
    { name: "does nothing without a duplicate job", nodes: [], held: [7], expected: [] },
    {
      name: "releases the jobs before it resumes the nodes",
      nodes: [duplicateJobNode("n-a"), duplicateJobNode("n-b")],
      held: [7, 8],
      expected: [
        { kind: "release", job: 7 },
        { kind: "release", job: 8 },
        { kind: "resume", node: "n-a" },
        { kind: "resume", node: "n-b" },
      ],
    },
    {
      name: "waits while the node is still completing the job",
      nodes: [duplicateJobNode("n-a", ["IDLE", "DRAIN", "COMPLETING"])],
      held: [7],
      expected: [],
    },
    {
      name: "resumes a node that runs other jobs immediately",
      nodes: [duplicateJobNode("n-a", ["MIXED", "DRAIN"])],
      held: [7],
      expected: [
        { kind: "release", job: 7 },
        { kind: "resume", node: "n-a" },
      ],
    },
    {
      name: "does not resume a node that has a desired drain",
      nodes: [duplicateJobNode("n-cordoned")],
      held: [7],
      expected: [{ kind: "release", job: 7 }],
    },
    {
      name: "does not resume a node twice",
      nodes: [duplicateJobNode("n-a", ["IDLE"])],
      held: [7],
      expected: [],
    },
    {
      name: "ignores an administrator's drain and other reasons",
      nodes: [
        duplicateJobNode("n-a", undefined, "root"),
        { ...duplicateJobNode("n-b"), reason: "Prolog error" },
      ],
      held: [7],
      expected: [],
    },
  ];
  for (const { name, nodes, held, expected } of cases) {
    const queue = { counts: { running: 0, pending: 0 }, running: [], launchFailed: held };
    it(name, () =>
      expect(planDuplicateJobs(nodes, queue, [{ node: "n-cordoned", reason: "" }])).to.deep.equal(expected),
    );
  }
});
