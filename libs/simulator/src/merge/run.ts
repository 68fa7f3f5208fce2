import {
  mergeDecisionOf,
  MergePasses,
  ownClusterReport,
  planMerge,
  type NodeProtocolEffect,
} from "@cluster-os/formation";
import {
  describeError,
  randomInteger,
  seededRng,
  shuffled,
  Timeouts,
  toHex,
  type Instant,
  type Rng,
} from "@cluster-os/std";
import { Fleet } from "../fleet.ts";
import { SimulatedNetwork, type Packet } from "../network.ts";
import { SimulationError } from "../options.ts";
import { installFastCrypto } from "../quick-crypto.ts";
import { Runner } from "../runner.ts";
import { SimulatedNode, type NodeRunner } from "../simulated-node.ts";
import { Timeline } from "../timeline.ts";
import { Trace } from "../trace.ts";
import { ModelApi } from "./model-api.ts";

export interface MergeRunOptions {
  readonly seed: number;
  /** The number of nodes on each side, at least two. The sides boot partitioned from each other. */
  readonly sides: readonly [number, number];
  /** Whether each side's cluster is in use. */
  readonly isUsed: readonly [boolean, boolean];
  /** Whether to inject crashes, partitions and user activity during the merge. Defaults to false. */
  readonly isDisturbed?: boolean;
  /** Tests substitute a broken planner to show that the bug is detected. */
  readonly plan?: typeof planMerge;
}

export interface MergeRunReport {
  /** The number of remaining clusters. */
  readonly clusters: number;
  /** Virtual time from the last fault until the clusters have settled. */
  readonly settledMs: Instant;
  readonly crashes: number;
}

const FORMED_WITHIN_MS = 150_000;
const DISTURBED_MS = 120_000;
const SETTLED_WITHIN_MS = 300_000;
const ROUND_MS = 2_000;
/** At the end, the result must stay stable for this long. */
const QUIET_MS = 60_000;

/**
 * Simulates two partitioned sides without `expect` that each bootstrap a cluster and are then connected.
 * Throws a SimulationError if a node is in two clusters or bootstraps again, if the clusters merge into
 * each other, if a cluster in use merges into another, or if a redundant empty cluster remains.
 */
export function simulateMerge(options: MergeRunOptions): MergeRunReport {
  installFastCrypto();
  const mergeRun = new MergeRun(options);
  try {
    return mergeRun.run();
  } catch (cause) {
    const events = mergeRun.trace.lines.join("\n  ");
    throw new SimulationError(`seed ${options.seed}: ${describeError(cause)}\n  ${events}`, { cause });
  }
}

class MergeRun {
  readonly trace = new Trace();
  readonly #options: MergeRunOptions;
  readonly #rng: Rng;
  readonly #timeline = new Timeline();
  readonly #fleet = new Fleet();
  readonly #network: SimulatedNetwork;
  readonly #runner: NodeRunner;
  readonly #apis = new Map<string, ModelApi>();
  /** The nodes that are resetting after their cluster merged, each with its start count at that time. */
  readonly #resetting = new Map<SimulatedNode, number>();
  /** The merge state of each server that has led, and the start of its process and the time at which it last did. */
  readonly #leaders = new Map<SimulatedNode, { passes: MergePasses; starts: number; ledAt: Instant }>();
  #crashes = 0;

  constructor(options: MergeRunOptions) {
    this.#options = options;
    this.#rng = seededRng(options.seed);
    this.#network = new SimulatedNetwork(this.#rng, { loss: 0.01, duplication: 0.02, delayMs: [0.2, 40] });
    this.#runner = new Runner<SimulatedNode, Parameters<NodeRunner["step"]>[1], NodeProtocolEffect>(
      {
        timeline: this.#timeline,
        rng: this.#rng,
        apply: (node, effect) => this.#apply(node, effect),
        started: ({ number }) => this.#note(number, "starts"),
        crashed: ({ number }) => this.#note(number, "stops"),
      },
      { kind: "wake" },
    );
    const [left, right] = options.sides;
    for (let number = 1; number <= left + right; number += 1)
      this.#fleet.add(new SimulatedNode({ seed: options.seed, number, expect: undefined, seeds: [] }));
  }

  run(): MergeRunReport {
    const { sides, isUsed, isDisturbed = false } = this.#options;
    const all = this.#fleet.all;
    const halves = [all.slice(0, sides[0]), all.slice(sides[0])] as const;
    this.#split(halves, "cut");
    for (const node of all) this.#timeline.after(500 * this.#rng.fraction(), () => this.#runner.start(node));
    this.#runUntil("each side has a cluster", FORMED_WITHIN_MS, () => halves.every((half) => isOne(half)));
    for (const [at, half] of halves.entries()) this.#apiOf(half[0]!)!.isInUse = isUsed[at]!;
    this.#runLeaders();
    this.#runFor(10_000 * this.#rng.fraction());
    this.#split(halves, "restore");
    this.#note(undefined, "the partition heals");
    if (isDisturbed) this.#disturb();
    const faultsEndedAt = this.#timeline.now;
    this.#runUntil("all is settled", SETTLED_WITHIN_MS, () => this.#isSettled());
    const settledMs = this.#timeline.now - faultsEndedAt;
    this.#runFor(QUIET_MS);
    if (!this.#isSettled()) throw new Error("the clusters did not stay settled");
    return { clusters: this.#living().length, settledMs, crashes: this.#crashes };
  }

  /**
   * Whether all nodes are in surviving clusters, and only the clusters in use survive (or one, if none is in
   * use).
   */
  #isSettled(): boolean {
    const living = this.#living();
    const isHome = ({ protocol }: SimulatedNode): boolean =>
      living.some(({ clusterId }) => clusterId === protocol?.status.clusterId);
    const used = living.filter(({ isInUse }) => isInUse).length;
    return living.length === Math.max(1, used) && this.#fleet.all.every(isHome) && this.#resetting.size === 0;
  }

  #living(): readonly ModelApi[] {
    return [...this.#apis.values()].filter(({ decision }) => decision?.kind !== "dissolved");
  }

  /** Injects random crashes, partitions and user activity, and waits until all faults have ended. */
  #disturb(): void {
    const end = this.#timeline.now + DISTURBED_MS;
    while (this.#timeline.now < end) {
      this.#runFor(12_000 * this.#rng.fraction());
      const nodes = shuffled(this.#rng, this.#fleet.all);
      const chance = this.#rng.fraction();
      if (chance < 0.5) {
        this.#crashes += 1;
        this.#runner.crash(nodes[0]!, 25_000 * this.#rng.fraction(), this.#rng.fraction() < 0.5);
      } else if (chance < 0.9) {
        const size = 1 + randomInteger(this.#rng, nodes.length - 1);
        const groups = [nodes.slice(0, size), nodes.slice(size)] as const;
        this.#split(groups, "cut");
        this.#timeline.after(30_000 * this.#rng.fraction(), () => this.#split(groups, "restore"));
      } else {
        const apis = [...this.#apis.values()];
        const api = apis[randomInteger(this.#rng, apis.length)]!;
        if (this.#rng.fraction() < 0.5) api.use(this.#timeline.now);
        else if (api.decision?.kind !== "dissolved") api.isInUse = false;
        this.#note(undefined, `${short(api.clusterId)} is ${api.isInUse ? "in use" : "empty"}`);
      }
    }
    this.#runFor(30_000);
  }

  /**
   * Runs each cluster's leader. Any server with a quorum may lead, and sometimes two leaders briefly overlap.
   */
  #runLeaders(): void {
    for (const api of this.#apis.values()) {
      const able = this.#fleet.all.filter((node) => this.#apiOf(node) === api && this.#hasQuorum(node));
      const count = this.#rng.fraction() < 0.1 ? 2 : 1;
      for (const server of able.slice(0, count)) this.#lead(server, api);
    }
    this.#timeline.after(ROUND_MS, () => this.#runLeaders());
  }

  /** Runs one pass of the merge controller, with a delay between its read and its write. */
  #lead(server: SimulatedNode, api: ModelApi): void {
    const { protocol, starts } = server;
    if (!protocol) return;
    const passes = this.#passesOf(server);
    if (passes.isIdle(protocol.otherClusters)) return;
    const stored = api.read();
    const pass = passes.start(stored, protocol.otherClusters, this.#timeline.now);
    if (pass.kind === "dissolved") return this.#runner.step(server, { kind: "dissolve", into: pass.into });
    if (pass.kind !== "plan") return;
    const { clusterId, isInUse } = api;
    const facts = { isInUse, nodes: protocol.roster?.entries().length ?? 0, needsApproval: false };
    const { plan = planMerge } = this.#options;
    const step = plan({ own: { clusterId, ...ownClusterReport(stored, facts) }, ...pass.observed });
    this.#timeline.after(3_000 * this.#rng.fraction() ** 3, () => {
      if (server.starts !== starts || !this.#hasQuorum(server)) return;
      let { decision } = stored;
      if (step.kind !== "wait") {
        const next = mergeDecisionOf(step, toHex(this.#rng.bytes(8)));
        if (api.decide(stored.version, next, this.#timeline.now)) {
          decision = next;
          this.#note(server.number, `${short(clusterId)} ${next?.kind ?? "resumes"} ${short(next?.other)}`);
        }
      }
      this.#checkNoCycle();
      this.#runner.step(server, {
        kind: "standing",
        standing: ownClusterReport({ ...stored, decision }, facts),
      });
    });
  }

  /** Returns the merge state of the server's current process, restarted if the server did not lead in the last round. */
  #passesOf(server: SimulatedNode): MergePasses {
    const [last, { now }] = [this.#leaders.get(server), this.#timeline];
    const passes = last?.starts === server.starts ? last.passes : new MergePasses(Timeouts.DEFAULT);
    if (last && now - last.ledAt > 1.5 * ROUND_MS) passes.restart();
    this.#leaders.set(server, { passes, starts: server.starts, ledAt: now });
    return passes;
  }

  #checkNoCycle(): void {
    if (this.#apis.size > 0 && this.#living().length === 0)
      throw new Error("clusters merged into each other");
  }

  #hasQuorum(node: SimulatedNode): boolean {
    const servers = node.protocol?.servers ?? [];
    const clusterId = node.protocol?.status.clusterId;
    if (!servers.includes(node.nodeId) || this.#resetting.has(node)) return false;
    const reached = servers
      .map((nodeId) => this.#fleet.find(nodeId))
      .filter((other) => other.protocol?.status.clusterId === clusterId && !this.#resetting.has(other))
      .filter(
        (other) =>
          other === node ||
          !(this.#network.isCut(other.number, node.number) || this.#network.isCut(node.number, other.number)),
      );
    return reached.length * 2 > servers.length;
  }

  #apply(node: SimulatedNode, effect: NodeProtocolEffect): void {
    switch (effect.kind) {
      case "persist":
        node.disk = effect.state;
        return;
      case "send":
        return this.#send(node, effect, ({ address }) => address === effect.to);
      case "multicast":
        return this.#send(node, effect, (to) => to !== node);
      case "admitted":
        return this.#enter(node, effect.clusterId);
      case "application":
        return this.#admit(node, effect.applicant.nodeId);
      case "diagnostic":
        if (effect.diagnostic.kind === "dissolved") this.#end(node);
        return;
      default:
    }
  }

  /** Checks that a node changes clusters only after its own has merged into another, and bootstraps at most once. */
  #enter(node: SimulatedNode, clusterId: string): void {
    const home = node.homeId === undefined ? undefined : this.#apis.get(node.homeId);
    if (home && home.clusterId !== clusterId && home.decision?.kind !== "dissolved")
      throw new Error(
        `${node.number} is in ${short(home.clusterId)}, which still exists, and in ${short(clusterId)}`,
      );
    if (home && !this.#apis.has(clusterId)) throw new Error(`${node.number} creates a cluster again`);
    node.homeId = clusterId;
    this.#note(node.number, `is in ${short(clusterId)}`);
    if (!this.#apis.has(clusterId)) this.#apis.set(clusterId, new ModelApi(clusterId));
  }

  #admit(server: SimulatedNode, nodeId: SimulatedNode["nodeId"]): void {
    if (!this.#hasQuorum(server)) return;
    const { starts } = server;
    // Each node has the same index in every cluster. Its value does not matter here.
    const index = 100 + this.#fleet.find(nodeId).number;
    this.#timeline.after(1_500 * this.#rng.fraction(), () => {
      if (server.starts === starts) this.#runner.step(server, { kind: "admit", nodeId, index });
    });
  }

  /** Resets the node's Kubernetes, which takes a while, and then restarts the process without a cluster. */
  #end(node: SimulatedNode): void {
    const { starts } = node;
    this.#note(node.number, "learns that its cluster has merged into another");
    this.#resetting.set(node, starts);
    this.#timeline.after(2_000 + 20_000 * this.#rng.fraction(), () => {
      if (node.starts !== starts || !node.isUp) return;
      this.#runner.step(node, { kind: "forget-cluster" });
      this.#resetting.delete(node);
      this.#runner.crash(node, 1_000, false);
    });
  }

  #apiOf({ protocol }: SimulatedNode): ModelApi | undefined {
    return this.#apis.get(protocol?.status.clusterId ?? "");
  }

  #send(from: SimulatedNode, message: Packet, isRecipient: (to: SimulatedNode) => boolean): void {
    const { bytes, byStream } = message;
    for (const to of this.#fleet.all.filter(isRecipient)) {
      this.#network.transmit(from.number, to.number, message, (delayMs) =>
        this.#timeline.after(delayMs, () =>
          this.#runner.step(to, { kind: "datagram", from: from.address, bytes, byStream }),
        ),
      );
    }
  }

  #split([left, right]: readonly (readonly SimulatedNode[])[], how: "cut" | "restore"): void {
    for (const one of left ?? [])
      for (const other of right ?? []) {
        this.#network[how](one.number, other.number);
        this.#network[how](other.number, one.number);
      }
  }

  #runFor(ms: number): void {
    const end = this.#timeline.now + ms;
    // An empty event makes the clock reach `end` even if nothing else is scheduled.
    this.#timeline.at(end, () => {});
    while (this.#timeline.now < end) this.#timeline.advance();
  }

  #runUntil(what: string, limitMs: number, condition: () => boolean): void {
    const end = this.#timeline.now + limitMs;
    while (!condition()) {
      if (this.#timeline.now > end) throw new Error(`not within ${limitMs / 1_000} s: ${what}`);
      this.#runFor(250);
    }
  }

  #note(node: number | undefined, what: string): void {
    this.trace.note(this.#timeline.now, node, what);
  }
}

function isOne(nodes: readonly SimulatedNode[]): boolean {
  const ids = new Set(nodes.map(({ protocol }) => protocol?.status.clusterId));
  return ids.size === 1 && !ids.has(undefined);
}

function short(clusterId: string | undefined): string {
  return clusterId?.slice(0, 6) ?? "";
}
