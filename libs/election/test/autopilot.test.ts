import { expect } from "chai";
import * as fc from "fast-check";
import { nodeIdOf, nodeName, type NodeId } from "@cluster-os/identity";
import {
  DEFAULT_AUTOPILOT_POLICY,
  planAutopilot,
  serversAfter,
  type AutopilotAction,
  type AutopilotObserved,
} from "../src/index.ts";

const id = (number: number): NodeId => nodeIdOf(new Uint8Array(32).fill(number));
const numberOf = (nodeId: NodeId): number => Number.parseInt(nodeId.slice(-2), 16);

/** The time of the plan. All times in the cases are in seconds. */
const NOW = 1_000;

interface Case {
  readonly name: string;
  /** The numbers of all nodes. By default they have been healthy since time 0. */
  readonly nodes: readonly number[];
  /** Failed nodes, with the time of their failure. */
  readonly failed?: Readonly<Record<number, number>>;
  /** Nodes that recently became healthy, with the time. */
  readonly healthySince?: Readonly<Record<number, number>>;
  /** Nodes whose Kubernetes is older than the servers'. */
  readonly outdated?: readonly number[];
  readonly retiring?: readonly number[];
  /** Nodes that retire for maintenance. */
  readonly drained?: readonly number[];
  /** Retiring nodes whose demotion an administrator forced. */
  readonly forced?: readonly number[];
  readonly zones?: Readonly<Record<number, string>>;
  readonly setbacks?: Readonly<Record<number, number>>;
  readonly servers: readonly number[];
  /** By default the servers. */
  readonly voters?: readonly number[];
  readonly learners?: readonly number[];
  /** Unresponsive voters, with the time at which they stopped responding. */
  readonly unresponsive?: Readonly<Record<number, number>>;
  readonly rolesSince?: number;
  readonly pause?: string;
  readonly maxVoters?: number;
  readonly noEtcd?: boolean;
  /** "promote 4", "replace 3 by 4" or "none". */
  readonly action: string;
  readonly reason?: string;
  readonly waitUntil?: number;
  readonly held?: number;
}

const cases: readonly Case[] = [
  {
    name: "a single node is the server",
    nodes: [1],
    servers: [1],
    action: "none",
    reason: "the control plane needs no changes",
  },
  {
    name: "two nodes keep one voter, with an explanation",
    nodes: [1, 2],
    servers: [1],
    action: "none",
    reason: "a cluster of two nodes has one voter, because two voters would not survive a failure either",
  },
  {
    name: "a third node first leads to two voters",
    nodes: [1, 2, 3],
    servers: [1],
    action: "promote 2",
  },
  { name: "two voters then grow to three", nodes: [1, 2, 3], servers: [1, 2], action: "promote 3" },
  {
    name: "growth waits until both candidates are ready",
    nodes: [1, 2, 3],
    healthySince: { 3: 990 },
    servers: [1],
    action: "none",
    reason: "this cluster wants 3 voters, but one more worker is too few: it would make an even number",
    waitUntil: 1_020,
  },
  {
    name: "seven nodes need five voters",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    servers: [1, 2, 3],
    action: "promote 4",
  },
  {
    name: "the maximum limits the voters",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    servers: [1, 2, 3],
    maxVoters: 3,
    action: "none",
  },
  {
    name: "with too many voters, the highest index is demoted",
    nodes: [1, 2, 3, 4],
    servers: [1, 2, 3, 4],
    action: "demote 4",
  },
  { name: "a cluster of two shrinks to one voter", nodes: [1, 2], servers: [1, 2], action: "demote 2" },
  {
    name: "a failed server is kept during the grace period",
    nodes: [1, 2, 3, 4],
    failed: { 3: 900 },
    servers: [1, 2, 3],
    unresponsive: { 3: 900 },
    action: "none",
    reason: `${nodeName(id(3))} is not responding; waiting for it to return`,
    waitUntil: 1_200,
  },
  {
    name: "a worker replaces a failed server after the grace period",
    nodes: [1, 2, 3, 4],
    failed: { 3: 700 },
    servers: [1, 2, 3],
    unresponsive: { 3: 700 },
    action: "replace 3 by 4",
  },
  {
    name: "a server whose etcd is down counts as failed even if the node is alive",
    nodes: [1, 2, 3, 4],
    servers: [1, 2, 3],
    unresponsive: { 3: 600 },
    action: "replace 3 by 4",
  },
  {
    name: "a server that is failed in gossip but healthy in etcd is kept",
    nodes: [1, 2, 3, 4],
    failed: { 3: 100 },
    servers: [1, 2, 3],
    action: "none",
  },
  {
    name: "a failed server stays listed without a candidate",
    nodes: [1, 2, 3],
    failed: { 3: 100 },
    servers: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "none",
    reason: `${nodeName(id(3))} has failed, and there is no other node: it remains an etcd member in case it returns`,
  },
  {
    name: "a worker with an older Kubernetes is not a candidate",
    nodes: [1, 2, 3, 4, 5],
    outdated: [4],
    servers: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "replace 3 by 5",
  },
  {
    name: "a failed server stays listed if the only worker is outdated, with an explanation",
    nodes: [1, 2, 3, 4],
    outdated: [4],
    servers: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "none",
    reason: `${nodeName(id(3))} has failed, and no healthy worker runs the servers' Kubernetes version yet: it remains an etcd member in case it returns`,
  },
  {
    name: "a replacement waits until the candidate is stable",
    nodes: [1, 2, 3, 4],
    healthySince: { 4: 980 },
    failed: { 3: 100 },
    servers: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "none",
    waitUntil: 1_010,
  },
  {
    name: "no majority, no change",
    nodes: [1, 2, 3, 4, 5],
    failed: { 2: 100, 3: 100 },
    servers: [1, 2, 3],
    unresponsive: { 2: 100, 3: 100 },
    action: "none",
    reason: "only 1 of 3 voters are healthy: no changes are possible without quorum",
  },
  {
    name: "with two of five failed and one candidate, the first is dropped",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    failed: { 4: 100, 5: 100, 7: 100 },
    servers: [1, 2, 3, 4, 5],
    unresponsive: { 4: 100, 5: 100 },
    action: "drop 4",
  },
  {
    name: "the second is dropped too, because four voters would be even",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    failed: { 4: 100, 5: 100, 7: 100 },
    servers: [1, 2, 3, 5],
    unresponsive: { 5: 100 },
    action: "drop 5",
  },
  {
    name: "with two candidates, the second is replaced",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    failed: { 4: 100, 5: 100 },
    servers: [1, 2, 3, 5],
    unresponsive: { 5: 100 },
    action: "replace 5 by 6",
  },
  {
    name: "a surplus failed server is dropped without a candidate",
    nodes: [1, 2],
    failed: {},
    servers: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "drop 3",
  },
  {
    name: "no node is promoted while a voter is unresponsive",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    servers: [1, 2, 3],
    unresponsive: { 3: 990 },
    action: "none",
    waitUntil: 1_290,
  },
  {
    name: "a promotion in progress blocks other changes",
    nodes: [1, 2, 3, 4],
    servers: [1, 2, 4],
    voters: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "none",
    reason: `${nodeName(id(4))} is becoming a server`,
    waitUntil: 1_290,
  },
  {
    name: "a learner counts as a promotion in progress",
    nodes: [1, 2, 3, 4],
    servers: [1, 2, 4],
    voters: [1, 2],
    learners: [4],
    action: "none",
    waitUntil: 1_290,
  },
  {
    name: "a promotion is withdrawn if the node fails",
    nodes: [1, 2, 3, 4, 5],
    failed: { 3: 100, 4: 970 },
    servers: [1, 2, 4],
    voters: [1, 2],
    action: "withdraw 4",
  },
  {
    name: "a promotion is withdrawn if it times out",
    nodes: [1, 2, 4],
    servers: [1, 2, 4],
    voters: [1, 2],
    rolesSince: 700,
    action: "withdraw 4",
  },
  {
    name: "a promotion is withdrawn if the node was removed",
    nodes: [1, 2, 3],
    servers: [1, 2, 9],
    voters: [1, 2],
    action: "withdraw 9",
  },
  {
    name: "a failed former server is removed from etcd when no promotion is in progress",
    nodes: [1, 2, 3, 4],
    servers: [1, 2, 4],
    voters: [1, 2, 3, 4],
    unresponsive: { 3: 100 },
    action: "bury 3",
  },
  {
    name: "a demotion in progress blocks other changes",
    nodes: [1, 2, 3],
    servers: [1],
    voters: [1, 2],
    action: "none",
    reason: `${nodeName(id(2))} is becoming a worker`,
  },
  {
    name: "a failed server is replaced even during a demotion, which could not finish otherwise",
    nodes: [1, 2, 3, 4, 5],
    servers: [1, 2, 4],
    voters: [1, 2, 3, 4],
    unresponsive: { 1: 100 },
    action: "replace 1 by 5",
  },
  {
    name: "a retiring server gets a replacement first",
    nodes: [1, 2, 3, 4],
    retiring: [2],
    servers: [1, 2, 3],
    action: "promote 4",
  },
  {
    name: "a retiring server is demoted once it is replaced",
    nodes: [1, 2, 3, 4],
    retiring: [2],
    servers: [1, 2, 3, 4],
    action: "demote 2",
  },
  {
    name: "if one of three nodes retires, one voter is enough",
    nodes: [1, 2, 3],
    retiring: [1],
    servers: [1, 2, 3],
    action: "demote 1",
  },
  {
    name: "a drained server of three nodes stays a voter",
    nodes: [1, 2, 3],
    drained: [1],
    servers: [1, 2, 3],
    action: "none",
    reason: `${nodeName(id(1))} is drained and remains an etcd member, because there is no other node`,
    held: 1,
  },
  {
    name: "a drained server stays a voter while it is off",
    nodes: [1, 2, 3],
    drained: [1],
    failed: { 1: 0 },
    servers: [1, 2, 3],
    unresponsive: { 1: 0 },
    action: "none",
    reason: `${nodeName(id(1))} has failed, and there is no other node: it remains an etcd member in case it returns`,
  },
  {
    name: "two drained servers stay voters",
    nodes: [1, 2, 3],
    drained: [1, 2],
    servers: [1, 2, 3],
    action: "none",
    held: 1,
  },
  {
    name: "a spare worker replaces a drained server",
    nodes: [1, 2, 3, 4],
    drained: [1],
    servers: [1, 2, 3],
    action: "promote 4",
  },
  {
    name: "a drained server is demoted before one that leaves",
    nodes: [1, 2, 3, 4],
    drained: [1],
    retiring: [2],
    servers: [1, 2, 3, 4],
    action: "demote 1",
  },
  {
    name: "a drained worker is no spare",
    nodes: [1, 2, 3, 4],
    drained: [1, 4],
    servers: [1, 2, 3],
    action: "none",
    held: 1,
  },
  {
    name: "a drained worker does not shrink five voters to three",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    drained: [7],
    servers: [1, 2, 3, 4, 5],
    action: "none",
  },
  {
    name: "a drained worker does not grow three voters to five",
    nodes: [1, 2, 3, 4, 5, 6, 7],
    drained: [7],
    servers: [1, 2, 3],
    action: "none",
  },
  {
    name: "two voters do not wait for a drained worker",
    nodes: [1, 2, 3],
    drained: [3],
    servers: [1, 2],
    action: "demote 2",
  },
  {
    name: "a drained server does not block a forced retirement",
    nodes: [1, 2, 3, 4, 5, 6, 7, 8],
    drained: [1, 6, 7, 8],
    retiring: [2],
    forced: [2],
    servers: [1, 2, 3, 4, 5],
    action: "demote 2",
  },
  {
    name: "the last server cannot retire without another",
    nodes: [1],
    retiring: [1],
    servers: [1],
    action: "none",
    reason: `${nodeName(id(1))} should be demoted, but there is no other node`,
    held: 1,
  },
  {
    name: "the last server cannot retire even if forced",
    nodes: [1],
    retiring: [1],
    forced: [1],
    servers: [1],
    action: "none",
    held: 1,
  },
  {
    name: "a retirement is blocked while no worker is healthy",
    nodes: [1, 2, 3, 4],
    failed: { 4: 900 },
    retiring: [1],
    servers: [1, 2, 3],
    action: "none",
    reason: `${nodeName(id(1))} should be demoted, but no worker is healthy`,
    held: 1,
  },
  {
    name: "a forced retirement leaves two voters",
    nodes: [1, 2, 3, 4],
    failed: { 4: 900 },
    retiring: [1],
    forced: [1],
    servers: [1, 2, 3],
    action: "demote 1",
    reason: "its demotion was forced although no worker is healthy",
  },
  {
    name: "a forced retirement waits for a candidate that is almost ready",
    nodes: [1, 2, 3, 4],
    healthySince: { 4: 990 },
    retiring: [1],
    forced: [1],
    servers: [1, 2, 3],
    action: "none",
    waitUntil: 1_020,
  },
  {
    name: "a forced retirement uses a replacement if there is one",
    nodes: [1, 2, 3, 4],
    retiring: [1],
    forced: [1],
    servers: [1, 2, 3],
    action: "promote 4",
  },
  {
    name: "with two voters left, the next retirement is blocked",
    nodes: [1, 2, 3, 4],
    failed: { 3: 900, 4: 900 },
    retiring: [2],
    servers: [1, 2],
    action: "none",
    held: 2,
  },
  {
    name: "no server retires while another is unresponsive",
    nodes: [1, 2, 3, 4],
    failed: { 3: 900 },
    retiring: [1],
    forced: [1],
    servers: [1, 2, 3],
    unresponsive: { 3: 900 },
    action: "none",
    reason: `${nodeName(id(3))} is not responding; waiting for it to return`,
  },
  {
    name: "with two nodes, the worker replaces a retiring server",
    nodes: [1, 2],
    retiring: [1],
    servers: [1],
    action: "promote 2",
  },
  {
    name: "a candidate of another zone comes first",
    nodes: [1, 2, 3, 4, 5],
    zones: { 1: "a", 2: "b", 3: "a", 4: "b", 5: "c" },
    servers: [1, 2],
    action: "promote 5",
  },
  {
    name: "a failed server does not count towards its zone",
    nodes: [1, 2, 3, 4, 5],
    zones: { 1: "a", 2: "b", 3: "c", 4: "a", 5: "c" },
    servers: [1, 2, 3],
    failed: { 3: 100 },
    unresponsive: { 3: 100 },
    action: "replace 3 by 5",
  },
  {
    name: "a majority in one zone is spread when it can be",
    nodes: [1, 2, 3, 4],
    zones: { 1: "a", 2: "a", 3: "b", 4: "c" },
    servers: [1, 2, 3],
    action: "promote 4",
  },
  {
    name: "with too many voters, one in the fullest zone is demoted",
    nodes: [1, 2, 3, 4],
    zones: { 1: "a", 2: "a", 3: "b", 4: "c" },
    servers: [1, 2, 3, 4],
    action: "demote 2",
  },
  {
    name: "a node whose promotion failed before comes last",
    nodes: [1, 2, 3, 4, 5],
    setbacks: { 4: 1 },
    failed: { 3: 100 },
    servers: [1, 2, 3],
    unresponsive: { 3: 100 },
    action: "replace 3 by 5",
  },
  {
    name: "a pause stops everything",
    nodes: [1, 2, 3],
    servers: [1],
    pause: "disks are being moved",
    action: "none",
    reason: "paused: disks are being moved",
  },
  {
    name: "nothing changes while etcd does not report its members",
    nodes: [1, 2, 3],
    servers: [1],
    noEtcd: true,
    action: "none",
  },
];

describe("planAutopilot", () => {
  for (const one of cases) {
    it(one.name, () => {
      const plan = planAutopilot(observedOf(one), NOW * 1000);
      expect(describeAction(plan.action), plan.reason).to.equal(one.action);
      if (one.reason !== undefined) expect(plan.reason).to.equal(one.reason);
      if (one.waitUntil !== undefined) expect(plan.waitUntil).to.equal(one.waitUntil * 1000);
      expect(plan.held).to.equal(one.held === undefined ? undefined : id(one.held));
    });
  }

  it("does not depend on the order of the observations", async () => {
    await fc.assert(
      fc.property(anyObserved(), fc.integer(), (observed, seed) => {
        const shuffled: AutopilotObserved = {
          ...observed,
          nodes: shuffle(observed.nodes, seed),
          servers: shuffle(observed.servers, seed + 1),
          voters: observed.voters && shuffle(observed.voters, seed + 2),
        };
        expect(planAutopilot(shuffled, NOW * 1000)).to.deep.equal(planAutopilot(observed, NOW * 1000));
      }),
    );
  });

  it("changes one server at a time, requires a healthy majority, and keeps at least one server", async () => {
    await fc.assert(
      fc.property(anyObserved(), (observed) => {
        const { action } = planAutopilot(observed, NOW * 1000);
        const before = new Set(observed.servers);
        const after = new Set(serversAfter(observed.servers, action));
        if (action.kind === "none") return;
        const full = (observed.voters ?? []).filter(({ isLearner }) => !isLearner);
        const healthy = full.filter(({ isHealthy }) => isHealthy);
        expect(healthy.length * 2).to.be.greaterThan(full.length);
        expect([...after].filter((nodeId) => !before.has(nodeId)).length).to.be.at.most(1);
        expect([...before].filter((nodeId) => !after.has(nodeId)).length).to.be.at.most(1);
        expect(after.size).to.be.at.least(1);
      }),
    );
  });

  it("never demotes a voter while another is unhealthy, and never loses the majority", async () => {
    await fc.assert(
      fc.property(anyObserved(), (observed) => {
        const { action } = planAutopilot(observed, NOW * 1000);
        const full = (observed.voters ?? []).filter(({ isLearner }) => !isLearner);
        const gone = new Set(
          observed.servers.filter((server) => !serversAfter(observed.servers, action).includes(server)),
        );
        const rest = full.filter(
          ({ nodeId }) => !gone.has(nodeId) && !(action.kind === "bury" && action.nodeId === nodeId),
        );
        if (rest.length === full.length) return;
        expect(rest.filter(({ isHealthy }) => isHealthy).length * 2).to.be.greaterThan(rest.length);
        if (action.kind === "demote") expect(full.every(({ isHealthy }) => isHealthy)).to.equal(true);
      }),
    );
  });

  it("promotes only nodes that have been healthy for the stabilization period", async () => {
    await fc.assert(
      fc.property(anyObserved(), (observed) => {
        const { action } = planAutopilot(observed, NOW * 1000);
        if (action.kind !== "promote" && action.kind !== "replace") return;
        const node = observed.nodes.find(({ nodeId }) => nodeId === action.nodeId);
        expect(node?.isAlive && node.isReady && !node.isRetiring && !node.isOutdated).to.equal(true);
        expect(NOW * 1000 - (node?.wellSince ?? Infinity)).to.be.at.least(
          DEFAULT_AUTOPILOT_POLICY.stabilisationMs,
        );
      }),
    );
  });

  it("converges to the target number when all nodes are healthy", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 5 }), (size, count) => {
        const nodes = Array.from({ length: size }, (_, at) => at + 1);
        let servers: readonly number[] = nodes.slice(0, count);
        for (let round = 0; round < 12; round += 1) {
          const { action, wanted } = planAutopilot(
            observedOf({ name: "", action: "", nodes, servers }),
            NOW * 1000,
          );
          if (action.kind === "none") {
            expect(servers.length).to.equal(wanted);
            return;
          }
          servers = serversAfter(servers.map(id), action).map(numberOf);
        }
        expect.fail("it does not settle");
      }),
    );
  });
});

function observedOf(one: Case): AutopilotObserved {
  const unresponsive = one.unresponsive ?? {};
  const voter = (isLearner: boolean) => (number: number) => ({
    nodeId: id(number),
    isLearner,
    isHealthy: unresponsive[number] === undefined,
    since: (unresponsive[number] ?? 0) * 1000,
  });
  return {
    nodes: one.nodes.map((number) => {
      const failedAt = one.failed?.[number];
      return {
        nodeId: id(number),
        rank: number,
        isAlive: failedAt === undefined,
        isReady: failedAt === undefined,
        isOutdated: one.outdated?.includes(number) ?? false,
        isRetiring: [...(one.retiring ?? []), ...(one.drained ?? [])].includes(number),
        isDrained: one.drained?.includes(number) ?? false,
        mayReduce: one.forced?.includes(number) ?? false,
        setbacks: one.setbacks?.[number] ?? 0,
        ...(one.zones?.[number] !== undefined && { zone: one.zones[number] }),
        ...(failedAt === undefined
          ? { wellSince: (one.healthySince?.[number] ?? 0) * 1000 }
          : { failedSince: failedAt * 1000 }),
      };
    }),
    servers: one.servers.map(id),
    rolesSince: (one.rolesSince ?? 990) * 1000,
    voters: one.noEtcd
      ? undefined
      : [...(one.voters ?? one.servers).map(voter(false)), ...(one.learners ?? []).map(voter(true))],
    ...(one.pause !== undefined && { pause: one.pause }),
    policy: { ...DEFAULT_AUTOPILOT_POLICY, maxVoters: one.maxVoters ?? 5 },
  };
}

function describeAction(action: AutopilotAction): string {
  switch (action.kind) {
    case "none":
      return "none";
    case "replace":
      return `replace ${numberOf(action.lost)} by ${numberOf(action.nodeId)}`;
    default:
      return `${action.kind} ${numberOf(action.nodeId)}`;
  }
}

/** Generates arbitrary states, including unreachable ones. */
function anyObserved(): fc.Arbitrary<AutopilotObserved> {
  const since = fc.option(fc.integer({ min: 0, max: NOW }), { nil: undefined });
  const node = fc.record({
    failed: since,
    healthySince: fc.integer({ min: 0, max: NOW }),
    isOutdated: fc.boolean(),
    isRetiring: fc.boolean(),
    isDrained: fc.boolean(),
    mayReduce: fc.boolean(),
    unresponsive: since,
    isServer: fc.boolean(),
    isVoter: fc.boolean(),
    zone: fc.option(fc.constantFrom("a", "b", "c"), { nil: undefined }),
  });
  return fc.array(node, { minLength: 1, maxLength: 9 }).map((nodes) => {
    const pick = (choose: (one: (typeof nodes)[number]) => boolean): number[] =>
      nodes.flatMap((one, at) => (choose(one) ? [at + 1] : []));
    const table = <Value>(value: (one: (typeof nodes)[number]) => Value | undefined): Record<number, Value> =>
      Object.fromEntries(
        nodes.flatMap((one, at) => {
          const found = value(one);
          return found === undefined ? [] : [[at + 1, found]];
        }),
      );
    const servers = pick(({ isServer }) => isServer);
    return observedOf({
      name: "",
      action: "",
      nodes: nodes.map((_, at) => at + 1),
      failed: table(({ failed }) => failed),
      healthySince: table(({ healthySince }) => healthySince),
      zones: table(({ zone }) => zone),
      outdated: pick(({ isOutdated }) => isOutdated),
      retiring: pick(({ isRetiring }) => isRetiring),
      drained: pick(({ isRetiring, isDrained, mayReduce }) => isRetiring && isDrained && !mayReduce),
      forced: pick(({ mayReduce }) => mayReduce),
      servers: servers.length > 0 ? servers : [1],
      voters: pick(({ isVoter }) => isVoter),
      unresponsive: table(({ unresponsive }) => unresponsive),
    });
  });
}

function shuffle<Item>(items: readonly Item[], seed: number): readonly Item[] {
  return items
    .map((item, at) => ({ item, key: Math.sin(seed * 31 + at * 17) }))
    .sort((left, right) => left.key - right.key)
    .map(({ item }) => item);
}
