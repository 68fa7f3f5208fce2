import {
  mergeDecisionOf,
  MergePasses,
  ownClusterReport,
  planMerger,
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
import { SimulatedMachine, type MachineRunner } from "../simulated-machine.ts";
import { Timeline } from "../timeline.ts";
import { Trace } from "../trace.ts";
import { ModelApi } from "./model-api.ts";

export interface MergerRunOptions {
  readonly seed: number;
  /** The number of nodes on each side, at least two. The sides boot partitioned from each other. */
  readonly sides: readonly [number, number];
  /** Whether each side's cluster is in use. */
  readonly isUsed: readonly [boolean, boolean];
  /** Whether to inject crashes, partitions and user activity during the merge. Defaults to false. */
  readonly isDisturbed?: boolean;
  /** Tests substitute a broken planner to show that the bug is detected. */
  readonly plan?: typeof planMerger;
}

export interface MergerRunReport {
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
 * Throws a SimulationError if a node is in two clusters or bootstraps again, if the clusters dissolve into
 * each other, if a cluster in use dissolves, or if a redundant empty cluster remains.
 */
export function simulateMerger(options: MergerRunOptions): MergerRunReport {
  installFastCrypto();
  const mergerRun = new MergerRun(options);
  try {
    return mergerRun.run();
  } catch (cause) {
    const events = mergerRun.trace.lines.join("\n  ");
    throw new SimulationError(`seed ${options.seed}: ${describeError(cause)}\n  ${events}`, { cause });
  }
}

class MergerRun {
  readonly trace = new Trace();
  readonly #options: MergerRunOptions;
  readonly #rng: Rng;
  readonly #timeline = new Timeline();
  readonly #fleet = new Fleet();
  readonly #network: SimulatedNetwork;
  readonly #runner: MachineRunner;
  readonly #apis = new Map<string, ModelApi>();
  /** The nodes that are resetting after their cluster dissolved, each with its start count at that time. */
  readonly #resetting = new Map<SimulatedMachine, number>();
  /** The merge state of each server that has led, and the start of its process and the time at which it last did. */
  readonly #leaders = new Map<SimulatedMachine, { passes: MergePasses; starts: number; ledAt: Instant }>();
  #crashes = 0;

  constructor(options: MergerRunOptions) {
    this.#options = options;
    this.#rng = seededRng(options.seed);
    this.#network = new SimulatedNetwork(this.#rng, { loss: 0.01, duplication: 0.02, delayMs: [0.2, 40] });
    this.#runner = new Runner<SimulatedMachine, Parameters<MachineRunner["step"]>[1], NodeProtocolEffect>(
      {
        timeline: this.#timeline,
        rng: this.#rng,
        apply: (machine, effect) => this.#apply(machine, effect),
        started: ({ number }) => this.#note(number, "starts"),
        crashed: ({ number }) => this.#note(number, "stops"),
      },
      { kind: "wake" },
    );
    const [left, right] = options.sides;
    for (let number = 1; number <= left + right; number += 1)
      this.#fleet.add(new SimulatedMachine({ seed: options.seed, number, expect: undefined, seeds: [] }));
  }

  run(): MergerRunReport {
    const { sides, isUsed, isDisturbed = false } = this.#options;
    const all = this.#fleet.all;
    const halves = [all.slice(0, sides[0]), all.slice(sides[0])] as const;
    this.#split(halves, "cut");
    for (const machine of all)
      this.#timeline.after(500 * this.#rng.fraction(), () => this.#runner.start(machine));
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
    const isHome = ({ protocol }: SimulatedMachine): boolean =>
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
      const machines = shuffled(this.#rng, this.#fleet.all);
      const chance = this.#rng.fraction();
      if (chance < 0.5) {
        this.#crashes += 1;
        this.#runner.crash(machines[0]!, 25_000 * this.#rng.fraction(), this.#rng.fraction() < 0.5);
      } else if (chance < 0.9) {
        const size = 1 + randomInteger(this.#rng, machines.length - 1);
        const groups = [machines.slice(0, size), machines.slice(size)] as const;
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
      const able = this.#fleet.all.filter(
        (machine) => this.#apiOf(machine) === api && this.#hasQuorum(machine),
      );
      const count = this.#rng.fraction() < 0.1 ? 2 : 1;
      for (const server of able.slice(0, count)) this.#lead(server, api);
    }
    this.#timeline.after(ROUND_MS, () => this.#runLeaders());
  }

  /** Runs one pass of the merge controller, with a delay between its read and its write. */
  #lead(server: SimulatedMachine, api: ModelApi): void {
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
    const { plan = planMerger } = this.#options;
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
  #passesOf(server: SimulatedMachine): MergePasses {
    const [last, { now }] = [this.#leaders.get(server), this.#timeline];
    const passes = last?.starts === server.starts ? last.passes : new MergePasses(Timeouts.DEFAULT);
    if (last && now - last.ledAt > 1.5 * ROUND_MS) passes.restart();
    this.#leaders.set(server, { passes, starts: server.starts, ledAt: now });
    return passes;
  }

  #checkNoCycle(): void {
    if (this.#apis.size > 0 && this.#living().length === 0)
      throw new Error("clusters dissolved into each other");
  }

  #hasQuorum(machine: SimulatedMachine): boolean {
    const servers = machine.protocol?.servers ?? [];
    const clusterId = machine.protocol?.status.clusterId;
    if (!servers.includes(machine.nodeId) || this.#resetting.has(machine)) return false;
    const reached = servers
      .map((nodeId) => this.#fleet.find(nodeId))
      .filter((other) => other.protocol?.status.clusterId === clusterId && !this.#resetting.has(other))
      .filter(
        (other) =>
          other === machine ||
          !(
            this.#network.isCut(other.number, machine.number) ||
            this.#network.isCut(machine.number, other.number)
          ),
      );
    return reached.length * 2 > servers.length;
  }

  #apply(machine: SimulatedMachine, effect: NodeProtocolEffect): void {
    switch (effect.kind) {
      case "persist":
        machine.disk = effect.state;
        return;
      case "send":
        return this.#send(machine, effect, ({ address }) => address === effect.to);
      case "multicast":
        return this.#send(machine, effect, (to) => to !== machine);
      case "admitted":
        return this.#enter(machine, effect.clusterId);
      case "application":
        return this.#admit(machine, effect.applicant.nodeId);
      case "diagnostic":
        if (effect.diagnostic.kind === "dissolved") this.#end(machine);
        return;
      default:
    }
  }

  /** Checks that a node changes clusters only after its own has dissolved, and bootstraps at most once. */
  #enter(machine: SimulatedMachine, clusterId: string): void {
    const home = machine.homeId === undefined ? undefined : this.#apis.get(machine.homeId);
    if (home && home.clusterId !== clusterId && home.decision?.kind !== "dissolved")
      throw new Error(
        `${machine.number} is in ${short(home.clusterId)}, which still exists, and in ${short(clusterId)}`,
      );
    if (home && !this.#apis.has(clusterId)) throw new Error(`${machine.number} creates a cluster again`);
    machine.homeId = clusterId;
    this.#note(machine.number, `is in ${short(clusterId)}`);
    if (!this.#apis.has(clusterId)) this.#apis.set(clusterId, new ModelApi(clusterId));
  }

  #admit(server: SimulatedMachine, nodeId: SimulatedMachine["nodeId"]): void {
    if (!this.#hasQuorum(server)) return;
    const { starts } = server;
    // Each node has the same index in every cluster. Its value does not matter here.
    const index = 100 + this.#fleet.find(nodeId).number;
    this.#timeline.after(1_500 * this.#rng.fraction(), () => {
      if (server.starts === starts) this.#runner.step(server, { kind: "admit", nodeId, index });
    });
  }

  /** Resets the node's Kubernetes, which takes a while, and then restarts the process without a cluster. */
  #end(machine: SimulatedMachine): void {
    const { starts } = machine;
    this.#note(machine.number, "learns that its cluster has dissolved");
    this.#resetting.set(machine, starts);
    this.#timeline.after(2_000 + 20_000 * this.#rng.fraction(), () => {
      if (machine.starts !== starts || !machine.isUp) return;
      this.#runner.step(machine, { kind: "forget-cluster" });
      this.#resetting.delete(machine);
      this.#runner.crash(machine, 1_000, false);
    });
  }

  #apiOf({ protocol }: SimulatedMachine): ModelApi | undefined {
    return this.#apis.get(protocol?.status.clusterId ?? "");
  }

  #send(from: SimulatedMachine, message: Packet, isRecipient: (to: SimulatedMachine) => boolean): void {
    const { bytes, byStream } = message;
    for (const to of this.#fleet.all.filter(isRecipient)) {
      this.#network.transmit(from.number, to.number, message, (delayMs) =>
        this.#timeline.after(delayMs, () =>
          this.#runner.step(to, { kind: "datagram", from: from.address, bytes, byStream }),
        ),
      );
    }
  }

  #split([left, right]: readonly (readonly SimulatedMachine[])[], how: "cut" | "restore"): void {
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

  #note(machine: number | undefined, what: string): void {
    this.trace.note(this.#timeline.now, machine, what);
  }
}

function isOne(machines: readonly SimulatedMachine[]): boolean {
  const ids = new Set(machines.map(({ protocol }) => protocol?.status.clusterId));
  return ids.size === 1 && !ids.has(undefined);
}

function short(clusterId: string | undefined): string {
  return clusterId?.slice(0, 6) ?? "";
}
