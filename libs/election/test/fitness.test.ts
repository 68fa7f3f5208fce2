import { expect } from "chai";
import * as fc from "fast-check";
import { nodeIdOf } from "@cluster-os/identity";
import { DEFAULT_AUTOPILOT_POLICY, planAutopilot, serverLimits, serversAfter } from "../src/index.ts";
import type { AutopilotNode, ServerFacts } from "../src/index.ts";

const GIB = 2 ** 30;
const id = (number: number) => nodeIdOf(new Uint8Array(32).fill(number));

describe("the limits of a node", () => {
  const pc: ServerFacts = {
    isOptedOut: false,
    memoryBytes: 3.5 * GIB,
    usesKubeadm: true,
    flushes: undefined,
    hasOnlyWifi: false,
  };
  const flushes = (fastestMs: number, count: number, minutes: number) => ({
    flushes: { fastestMs, count, spanMs: minutes * 60_000 },
  });
  const cases: [string, Partial<ServerFacts>, string[]][] = [
    ["an ordinary PC", {}, []],
    ["unknown memory", { memoryBytes: 0 }, []],
    ["kubeadm's minimum", { memoryBytes: 1_700 * 2 ** 20 }, ["low-memory"]],
    ["below kubeadm's minimum", { memoryBytes: 1_700 * 2 ** 20 - 1 }, ["insufficient-memory"]],
    ["1 GiB with k3s", { memoryBytes: GIB, usesKubeadm: false }, ["low-memory"]],
    ["one stalled flush", flushes(4_000, 1, 0), []],
    ["a disk that was busy for minutes", flushes(300, 20, 9), ["slow-disk"]],
    ["a hard disk", flushes(25, 200, 60), ["slow-disk"]],
    ["a slow USB drive", flushes(300, 30, 10), ["very-slow-disk"]],
    ["an opted-out laptop", { isOptedOut: true, hasOnlyWifi: true }, ["opted-out", "wifi"]],
  ];
  for (const [name, facts, limits] of cases)
    it(name, () => expect(serverLimits({ ...pc, ...facts })).to.deep.equal(limits));
});

/** Runs autopilot until it changes nothing. Nodes are numbered from 1. */
function settle(overrides: readonly Partial<AutopilotNode>[], first: readonly number[], isNew = true) {
  const nodes = overrides.map((node, at) => ({
    nodeId: id(at + 1),
    rank: at + 1,
    isAlive: true,
    isReady: true,
    isRetiring: false,
    wellSince: 0,
    setbacks: 0,
    replacesUnfitServers: isNew && at === 0,
    ...node,
  }));
  const numberOf = (nodeId: string) => nodes.findIndex((node) => node.nodeId === nodeId) + 1;
  let servers: readonly ReturnType<typeof id>[] = first.map(id);
  const steps: string[] = [];
  while (steps.length < 30) {
    const voters = servers.map((nodeId) => ({ nodeId, isLearner: false, isHealthy: true, since: 0 }));
    const plan = planAutopilot(
      { nodes, servers, voters, rolesSince: 0, policy: DEFAULT_AUTOPILOT_POLICY },
      1e6,
    );
    if (plan.action.kind === "none") return { steps, plan, servers: servers.map(numberOf) };
    steps.push(`${plan.action.kind} ${numberOf(plan.action.nodeId)}`);
    servers = serversAfter(servers, plan.action);
  }
  throw new Error(`autopilot does not settle: ${steps.join(", ")}`);
}
const having = (...limits: string[]) => ({ limits });

describe("autopilot with unequal nodes", () => {
  const [good, never, small, tiny] = [
    having(),
    having("opted-out"),
    having("low-memory"),
    having("insufficient-memory"),
  ];
  const cases: [string, Partial<AutopilotNode>[], number[], string[], boolean?][] = [
    [
      "promotes the better workers",
      [good, small, having("slow-disk"), having("wifi"), good],
      [1],
      ["promote 5", "promote 4"],
    ],
    [
      "treats a node that reports nothing as an ordinary one",
      [good, having("wifi"), {}, good],
      [1],
      ["promote 3", "promote 4"],
    ],
    ["promotes an unfit node for lack of a better one", [good, small, good], [1], ["promote 3", "promote 2"]],
    ["never promotes an opted-out or too small node", [good, never, tiny, good], [1], []],
    [
      "adds a server before an opted-out one goes, in any cluster",
      [never, {}],
      [1],
      ["promote 2", "demote 1"],
      false,
    ],
    [
      "replaces an opted-out server of three",
      [good, never, good, good],
      [1, 2, 3],
      ["promote 4", "demote 2"],
    ],
    ["replaces an unfit first server", [small, having("wifi")], [1], ["promote 2", "demote 1"]],
    ["keeps unfit servers in an upgraded cluster", [small, tiny, good, good], [1, 2, 3], [], false],
    ["keeps a server on WiFi with a slow disk", [having("wifi", "slow-disk"), good], [1], []],
    ["does not hand over to a similar disk", [having("very-slow-disk"), having("slow-disk")], [1], []],
    ["does not hand over to unknown hardware", [small, {}], [1], []],
    ["does not retry a handover that failed", [small, { ...good, setbacks: 1 }], [1], []],
    [
      "keeps the zones spread",
      [
        { ...small, zone: "a" },
        { ...good, zone: "b" },
        { ...good, zone: "c" },
        { ...good, zone: "b" },
      ],
      [1, 2, 3],
      [],
    ],
  ];
  for (const [name, nodes, servers, steps, isNew] of cases) {
    it(name, () => {
      const result = settle(nodes, servers, isNew);
      expect(result.steps).to.deep.equal(steps);
      expect(result.plan.isSettled).to.equal(true);
    });
  }

  it("explains why an opted-out server stays", () => {
    const { steps, plan } = settle([never, tiny], [1]);
    expect(steps).to.deep.equal([]);
    expect(plan.reason).to.contain("has controlPlane: never, but every worker has");
  });

  it("settles with any mix of hardware and zones, and keeps an opted-out server only if no node can replace it", async () => {
    const node = fc.record(
      {
        limits: fc.subarray(
          ["wifi", "slow-disk", "very-slow-disk", "low-memory", "insufficient-memory", "opted-out"],
          { maxLength: 2 },
        ),
        zone: fc.constantFrom("a", "b", "c"),
      },
      { requiredKeys: ["limits"] },
    );
    await fc.assert(
      fc.property(
        fc.array(node, { minLength: 1, maxLength: 9 }),
        fc.constantFrom(1, 3, 5),
        (nodes, count) => {
          const { servers } = settle(nodes, [1, 2, 3, 4, 5].slice(0, Math.min(count, nodes.length)));
          expect(servers).to.not.have.length(0);
          if (
            nodes.some(
              ({ limits }) => !limits.includes("opted-out") && !limits.includes("insufficient-memory"),
            )
          )
            expect(servers.flatMap((number) => nodes[number - 1]!.limits)).to.not.include("opted-out");
        },
      ),
      { numRuns: 500, seed: 1 },
    );
  });
});
