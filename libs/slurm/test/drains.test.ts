import { planDrains, type DrainAction, type NodeView } from "@cluster-os/slurm";
import { expect } from "chai";
import * as fc from "fast-check";

const OWN = "cluster-os: cordoned in Kubernetes";
const view = (name: string, states: readonly string[], reason = ""): NodeView => ({
  name,
  states,
  reason,
  reasonBy: "root",
  comment: "",
});

describe("planDrains", () => {
  const drainA = [{ node: "n-a", reason: OWN }];
  const cases: readonly {
    readonly name: string;
    readonly desired: typeof drainA;
    readonly nodes: readonly NodeView[];
    readonly expected: readonly DrainAction[];
  }[] = [
    {
      name: "drains a desired node",
      desired: drainA,
      nodes: [view("n-a", ["IDLE"]), view("n-b", ["IDLE"])],
      expected: [{ kind: "drain", node: "n-a", reason: OWN }],
    },
    {
      name: "does not repeat a drain",
      desired: drainA,
      nodes: [view("n-a", ["MIXED", "DRAIN"], OWN)],
      expected: [],
    },
    {
      name: "updates the reason",
      desired: drainA,
      nodes: [view("n-a", ["IDLE", "DRAIN"], "cluster-os: old")],
      expected: [{ kind: "drain", node: "n-a", reason: OWN }],
    },
    {
      name: "takes over slurmctld's drain for a duplicate job",
      desired: drainA,
      nodes: [{ ...view("n-a", ["IDLE", "DRAIN"], "Duplicate jobid"), reasonBy: "slurm" }],
      expected: [{ kind: "drain", node: "n-a", reason: OWN }],
    },
    {
      name: "leaves an administrator's drain of a desired node unchanged",
      desired: drainA,
      nodes: [view("n-a", ["IDLE", "DRAIN"], "bad disk")],
      expected: [],
    },
    {
      name: "resumes a node that it drained",
      desired: [],
      nodes: [view("n-a", ["IDLE", "DRAIN"], OWN)],
      expected: [{ kind: "resume", node: "n-a" }],
    },
    {
      name: "never resumes a node that an administrator drained",
      desired: [],
      nodes: [view("n-a", ["IDLE", "DRAIN"], "bad disk")],
      expected: [],
    },
    {
      name: "leaves a down node alone, regardless of its old reason",
      desired: [],
      nodes: [view("n-a", ["DOWN"], OWN)],
      expected: [],
    },
    { name: "waits for a node that SLURM does not know", desired: drainA, nodes: [], expected: [] },
  ];
  for (const { name, desired, nodes, expected } of cases) {
    it(name, () => expect(planDrains(desired, nodes)).to.deep.equal(expected));
  }

  it("converges on the desired drains", async () => {
    const node = fc.record({
      name: fc.constantFrom("n-a", "n-b", "n-c"),
      states: fc.constantFrom<string[]>(["IDLE"], ["IDLE", "DRAIN"], ["DOWN"], ["ALLOCATED"]),
      reason: fc.constantFrom("", OWN, "bad disk"),
      reasonBy: fc.constant("root"),
      comment: fc.constant(""),
    });
    const nodes = fc.uniqueArray(node, { selector: ({ name }) => name });
    await fc.assert(
      fc.property(nodes, fc.subarray(["n-a", "n-b", "n-c"]), (before, names) => {
        const desired = names.map((name) => ({ node: name, reason: OWN }));
        const actions = planDrains(desired, before);
        const after = before.map((one): NodeView => {
          const action = actions.find((other) => other.node === one.name);
          if (action === undefined) return one;
          const states = one.states.filter((state) => state !== "DRAIN");
          return action.kind === "drain"
            ? { ...one, states: [...states, "DRAIN"], reason: action.reason }
            : { ...one, states, reason: "" };
        });
        expect(planDrains(desired, after)).to.deep.equal([]);
        for (const one of after) {
          const isForeign = before.some(
            (other) =>
              other.name === one.name &&
              (other.states.includes("DRAIN")
                ? other.reason !== OWN
                : other.states.includes("DOWN") && other.reason === "bad disk"),
          );
          if (!isForeign) expect(one.states.includes("DRAIN")).to.equal(names.includes(one.name));
        }
      }),
    );
  });
});
