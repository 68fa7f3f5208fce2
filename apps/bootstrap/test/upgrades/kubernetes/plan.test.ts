import type { NodeId } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import * as fc from "fast-check";
import {
  planUpgrade,
  type UpgradeNode,
  type UpgradeObserved,
  type UpgradeStep,
} from "../../../src/upgrades/kubernetes/plan.ts";

const OLD = "v1.34.4";
const NEW = "v1.35.4";

function nodeAt(rank: number, change: Partial<UpgradeNode> = {}): UpgradeNode {
  const role = rank <= 3 ? ("server" as const) : ("worker" as const);
  const nodeId = `ed25519:${rank}` as NodeId;
  // By default a server's control plane is not upgraded yet. A worker has none to upgrade.
  const progress = { hasPackage: true, hasControlPlane: role === "worker" };
  const node = {
    nodeId,
    name: `n-${rank}`,
    index: rank,
    role,
    version: OLD,
    isReady: true,
    isAlive: true,
    ...progress,
  };
  return { ...node, ...change };
}

function observed(nodes: readonly UpgradeNode[], change: Partial<UpgradeObserved> = {}): UpgradeObserved {
  const self = nodeAt(1).nodeId;
  return { desired: { version: NEW }, nodes, self, healthProblem: undefined, pause: undefined, ...change };
}

function describeStep({ state, what, work }: UpgradeStep): string {
  const names = work?.nodes.map(({ name }) => name).join(" ");
  if (work) return work.part === "package" ? `install ${names}` : `${work.part} of ${names}`;
  if (state === "waiting") return `wait: ${what}`;
  if (state === "stopped") return `stopped: ${what}`;
  const away = /; (.*) will be upgraded on return/.exec(what)?.[1];
  return away === undefined ? state : `${state} without ${away}`;
}

/** Returns a server whose control plane is upgraded, but not its kubelet. */
const halfUpgraded = (rank: number, change: Partial<UpgradeNode> = {}): UpgradeNode =>
  nodeAt(rank, { hasControlPlane: true, ...change });
/** Returns a fully upgraded node. */
const upgraded = (rank: number, change: Partial<UpgradeNode> = {}): UpgradeNode =>
  halfUpgraded(rank, { version: NEW, ...change });

describe("the next step of an upgrade", () => {
  const five = [5, 4, 3, 2, 1].map((rank) => nodeAt(rank));
  const fiveWith = (...changes: readonly UpgradeNode[]): readonly UpgradeNode[] =>
    five.map((node) => changes.find(({ index }) => index === node.index) ?? node);
  const withUpgraded = (...ranks: readonly number[]): readonly UpgradeNode[] =>
    fiveWith(...ranks.map((rank) => upgraded(rank)));
  const withHalfUpgraded = (...ranks: readonly number[]): readonly UpgradeNode[] =>
    fiveWith(...ranks.map((rank) => halfUpgraded(rank)));
  const inProgress = (machine: string, part: "control-plane" | "kubelet" = "control-plane") => ({
    desired: { version: NEW, machine, part },
  });
  const table: readonly (readonly [string, UpgradeObserved, string])[] = [
    ["no upgrade was requested", observed(five, { desired: undefined }), "none"],
    [
      "a node in mid-upgrade continues before any package is installed, although the upgrade has made it not Ready",
      observed(fiveWith(nodeAt(2, { isReady: false }), nodeAt(5, { hasPackage: false })), {
        ...inProgress("n-2"),
        healthProblem: "the API server of n-2 is not responding",
      }),
      "control-plane of n-2",
    ],
    [
      "a server in its kubelet step does not start over if the state of its control plane is unknown",
      observed(fiveWith(nodeAt(2, { isReady: false })), inProgress("n-2", "kubelet")),
      "kubelet of n-2",
    ],
    [
      "the package is installed first, on a few reachable nodes at a time",
      observed(
        [1, 2, 3, 4, 5, 6, 7].map((rank) => nodeAt(rank, { hasPackage: rank === 1, isAlive: rank !== 3 })),
      ),
      "install n-2 n-4 n-5 n-6",
    ],
    [
      "the package is installed even if etcd is unhealthy or autopilot is paused",
      observed(fiveWith(nodeAt(5, { hasPackage: false })), {
        healthProblem: "etcd is not responding",
        pause: "by hand",
      }),
      "install n-5",
    ],
    ["control planes come first, starting with a follower", observed(five), "control-plane of n-2"],
    ["the next control plane", observed(withHalfUpgraded(2)), "control-plane of n-3"],
    ["the leader's control plane is the last", observed(withHalfUpgraded(2, 3)), "control-plane of n-1"],
    [
      "kubelets follow once all control planes are upgraded",
      observed(withHalfUpgraded(1, 2, 3)),
      "kubelet of n-2",
    ],
    ["workers' kubelets follow those of the servers", observed(withUpgraded(1, 2, 3)), "kubelet of n-4"],
    ["all nodes are upgraded", observed(withUpgraded(1, 2, 3, 4, 5)), "done"],
    [
      "newer nodes are left unchanged",
      observed(withUpgraded(1, 2, 3, 4, 5).map((node) => ({ ...node, version: "v1.36.0" }))),
      "done",
    ],
    [
      "an unreachable worker is upgraded later",
      observed(fiveWith(upgraded(1), upgraded(2), upgraded(3), upgraded(4), nodeAt(5, { isAlive: false }))),
      "done without n-5",
    ],
    [
      "no kubelet is upgraded while an older server is unreachable",
      observed(fiveWith(halfUpgraded(1), halfUpgraded(2), nodeAt(3, { isAlive: false }))),
      "wait: the server n-3 is unreachable",
    ],
    [
      "no step starts while etcd is unhealthy",
      observed(five, { healthProblem: "etcd is not responding" }),
      "wait: etcd is not responding",
    ],
    [
      "a started step continues",
      observed(five, { ...inProgress("n-3"), healthProblem: "etcd is not responding", pause: "by hand" }),
      "control-plane of n-3",
    ],
    [
      "the next step on the same node waits for a healthy etcd again",
      observed(withHalfUpgraded(1, 2, 3), { ...inProgress("n-2"), healthProblem: "etcd is not responding" }),
      "wait: etcd is not responding",
    ],
    [
      "an unreachable server in mid-upgrade blocks the rollout",
      observed(fiveWith(nodeAt(3, { isAlive: false })), inProgress("n-3")),
      "wait: n-3, which is being upgraded, is unreachable",
    ],
    [
      "an unreachable worker in mid-upgrade does not block it",
      observed(
        fiveWith(upgraded(1), upgraded(2), upgraded(3), nodeAt(4, { isAlive: false })),
        inProgress("n-4", "kubelet"),
      ),
      "kubelet of n-5",
    ],
    [
      "the next node waits until the previous one is Ready",
      observed(fiveWith(halfUpgraded(2, { isReady: false })), inProgress("n-2")),
      "wait: n-2 is not Ready in Kubernetes",
    ],
    [
      "the upgrade is not done until all nodes are Ready",
      observed(withUpgraded(1, 2, 3, 4, 5).map((node) => ({ ...node, isReady: node.index !== 5 }))),
      "wait: n-5 is not Ready in Kubernetes",
    ],
    [
      "a worker that failed in mid-upgrade comes first when it returns",
      observed(
        fiveWith(upgraded(1), upgraded(2), upgraded(3), nodeAt(5, { isReady: false })),
        inProgress("n-3", "kubelet"),
      ),
      "kubelet of n-5",
    ],
    ["paused", observed(five, { pause: "by hand" }), "wait: autopilot is paused: by hand"],
    [
      "stopped",
      observed(five, { desired: { version: NEW, problem: "n-2: no space" } }),
      "stopped: n-2: no space",
    ],
  ];
  for (const [name, input, expected] of table)
    it(name, () => expect(describeStep(planUpgrade(input))).to.equal(expected));
});

/**
 * A simulated cluster with random node failures, recoveries and leader changes, in which each upgrade step takes several passes.
 */
class Cluster {
  readonly nodes: UpgradeNode[];
  readonly faults: string[] = [];
  #current: { readonly machine: string; readonly part: "control-plane" | "kubelet" } | undefined;
  #work = 0;
  readonly #rng;

  constructor(size: number, seed: number) {
    this.nodes = Array.from({ length: size }, (_, at) => nodeAt(at + 1, { hasPackage: false }));
    this.#rng = seededRng(seed);
  }

  get step(): UpgradeStep {
    const servers = this.nodes.filter(({ role, isAlive }) => role === "server" && isAlive);
    const leader = servers[Math.floor(this.#rng.fraction() * servers.length)] ?? this.nodes[0]!;
    const unhealthy = this.nodes.find(
      ({ role, isAlive, isReady }) => role === "server" && !(isAlive && isReady),
    );
    return planUpgrade({
      desired: { version: NEW, ...this.#current },
      nodes: this.nodes,
      self: leader.nodeId,
      healthProblem: unhealthy && `${unhealthy.name} is unhealthy`,
      pause: undefined,
    });
  }

  run(failureRate: number): void {
    for (const [at, node] of this.nodes.entries()) {
      if (this.#rng.fraction() < failureRate) this.nodes[at] = { ...node, isAlive: !node.isAlive };
      else if (failureRate === 0) this.nodes[at] = { ...node, isAlive: true };
    }
    const { part = "package", nodes = [] } = this.step.work ?? {};
    for (const node of nodes) {
      if (part === "package") this.nodes[node.index - 1] = { ...node, hasPackage: true };
      else this.#execute(node, part);
    }
  }

  #execute(node: UpgradeNode, part: "control-plane" | "kubelet"): void {
    if (node.name !== this.#current?.machine || part !== this.#current.part) this.#start(node, part);
    this.#work += 1;
    const isComplete = this.#work > 3;
    this.nodes[node.index - 1] = {
      ...node,
      isReady: isComplete,
      ...(isComplete && (part === "kubelet" ? { version: NEW } : { hasControlPlane: true })),
    };
  }

  #start(node: UpgradeNode, part: "control-plane" | "kubelet"): void {
    const others = this.nodes.filter(({ name }) => name !== node.name);
    const servers = this.nodes.filter(({ role }) => role === "server");
    const isOldWorker = ({ role, version }: UpgradeNode): boolean => role === "worker" && version === OLD;
    if (others.some((one) => one.isAlive && !one.isReady && !isOldWorker(one)))
      this.faults.push(`${node.name} started while another node was not Ready`);
    if (node.role === "server" && servers.some(({ isAlive }) => !isAlive))
      this.faults.push(`${node.name} started while a server was down`);
    if (part === "kubelet" && servers.some(({ hasControlPlane }) => !hasControlPlane))
      this.faults.push(`the kubelet of ${node.name} started before a control plane`);
    if (this.nodes.some(({ isAlive, hasPackage }) => isAlive && !hasPackage))
      this.faults.push(`${node.name} started before all nodes had the package`);
    this.#current = { machine: node.name, part };
    this.#work = 0;
  }
}

describe("an upgrade", () => {
  it("never takes down a second server, never upgrades a kubelet before a control plane, and completes when all nodes are back", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 3, max: 8 }), fc.integer(), (size, seed) => {
        const cluster = new Cluster(size, seed);
        for (let pass = 0; pass < 80; pass++) cluster.run(0.05);
        for (let pass = 0; pass < 20 * size; pass++) cluster.run(0);
        expect(cluster.faults).to.deep.equal([]);
        expect(describeStep(cluster.step)).to.equal("done");
        expect(cluster.nodes.map(({ version }) => version)).to.deep.equal(cluster.nodes.map(() => NEW));
      }),
      { numRuns: 300 },
    );
  });
});
