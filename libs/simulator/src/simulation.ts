import { planIndex, type EstablishedPayload } from "@cluster-os/admission";
import type { NodeProtocolEffect } from "@cluster-os/formation";
import { describeError, seededRng, type Instant, type Rng } from "@cluster-os/std";
import { EffectRunner } from "./effect-runner.ts";
import { deathKnownWithinMs } from "./final-checks.ts";
import { RecoveryPhase } from "./recovery-phase.ts";
import { FaultInjector } from "./fault-injector.ts";
import { planFaults, planSetting, type FaultPlan, type Focus, type Setting } from "./faults.ts";
import { Fleet } from "./fleet.ts";
import { Clusters } from "./invariants.ts";
import { SimulatedNetwork } from "./network.ts";
import { SimulationError, type Outcome, type SimulationOptions } from "./options.ts";
import { installFastCrypto } from "./quick-crypto.ts";
import { Revocations } from "./revocations.ts";
import { Runner, type RunnerHost } from "./runner.ts";
import { SimulatedApp } from "./simulated-app.ts";
import { SimulatedNode, type NodeRunner } from "./simulated-node.ts";
import { SimulatedKubernetes } from "./simulated-kubernetes.ts";
import { Timeline } from "./timeline.ts";
import { Trace } from "./trace.ts";
import { Views } from "./views.ts";

/**
 * The numbers of the seed nodes, used if multicast is filtered. There are several because one may fail
 * permanently.
 */
const SEED_NODES = [1, 2, 3];

/** Simulates one run, from power-on until all faults have ended and the cluster is complete. */
export function simulate(options: SimulationOptions): Outcome {
  installFastCrypto();
  return new Simulation(options).run();
}

/** One run: the nodes, the network, the faults and the invariant checkers. */
class Simulation {
  readonly #options: SimulationOptions;
  readonly #rng: Rng;
  readonly #timeline = new Timeline();
  readonly #trace = new Trace();
  readonly #fleet = new Fleet();
  readonly #runner: NodeRunner;
  readonly #network: SimulatedNetwork;
  readonly #kubernetes: SimulatedKubernetes;
  readonly #clusters: Clusters;
  readonly #views: Views;
  readonly #faults: FaultInjector;
  readonly #effects: EffectRunner;
  readonly #revocations: Revocations;
  readonly #recovery: RecoveryPhase;
  readonly #expect: number | undefined;
  readonly #setting: Setting;

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.#rng = seededRng(options.seed);
    const focus = options.focus ?? "all";
    const plan = planFaults(this.#rng, options.machines, focus);
    this.#expect = plan.expect;
    this.#setting = planSetting(options.seed, focus);
    this.#clusters = new Clusters(plan.expect);
    this.#network = new SimulatedNetwork(this.#rng, plan.conditions);
    this.#network.hasMulticast = !this.#setting.isFiltered;
    this.#runner = this.#createRunner();
    this.#faults = this.#createFaults(plan);
    this.#views = this.#createViews();
    this.#kubernetes = this.#createKubernetes();
    this.#revocations = this.#createRevocations();
    const app = this.#createApp();
    this.#effects = this.#createEffects(app);
    this.#recovery = this.#createRecovery(app, focus);
    plan.bootAt.forEach((at) => this.#boot(at));
    this.#faults.start();
    this.#recovery.start();
  }

  run(): Outcome {
    try {
      let outcome: Outcome | undefined;
      while (!(outcome = this.#recovery.outcome)) this.#timeline.advance();
      return outcome;
    } catch (cause) {
      const { seed, machines } = this.#options;
      const events = this.#trace.lines.join("\n  ");
      throw new SimulationError(
        `seed ${seed} with ${machines} nodes, at ${Math.round(this.#timeline.now)} ms: ${describeError(cause)}\n  ${events}`,
        { cause },
      );
    }
  }

  #createRunner(): NodeRunner {
    const host: RunnerHost<SimulatedNode, NodeProtocolEffect> = {
      timeline: this.#timeline,
      rng: this.#rng,
      apply: (node, effect) => this.#effects.apply(node, effect),
      started: (node) => this.#note(node.number, "starts"),
      crashed: (node) => {
        this.#note(node.number, "crashes");
        this.#kubernetes.drop(node.number);
      },
    };
    return new Runner(host, { kind: "wake" });
  }

  #createViews(): Views {
    return new Views({
      revocations: () => this.#revocations,
      isDisturbed: () =>
        this.#timeline.now < this.#faults.disturbedUntil + deathKnownWithinMs(this.#options.machines),
      find: (nodeId) => this.#fleet.find(nodeId),
    });
  }

  #createKubernetes(): SimulatedKubernetes {
    return new SimulatedKubernetes({
      rng: this.#rng,
      wipesStale: this.#options.wipesStale ?? true,
      after: (node, ms, action) => this.#afterOn(node, ms, action),
      numberOf: (nodeId) => this.#fleet.find(nodeId).number,
      isConnected: (one, other) => this.#isConnected(one, other),
      joined: (node, epoch) => this.#afterOn(node, 0, () => this.#effects.joined(node, epoch)),
    });
  }

  #createApp(): SimulatedApp {
    return new SimulatedApp({
      rng: this.#rng,
      timeline: this.#timeline,
      fleet: this.#fleet,
      runner: this.#runner,
      canDecide: (node) => this.#canDecide(node),
      planIndex: this.#options.planIndex ?? planIndex,
    });
  }

  #createRevocations(): Revocations {
    return new Revocations({
      rng: this.#rng,
      fleet: this.#fleet,
      runner: this.#runner,
      now: () => this.#timeline.now,
      disturbedUntil: () => this.#faults.disturbedUntil,
      serversOf: (node) => this.#serversOf(node),
      reachableVoters: (node) => this.#reachableVoters(node),
      canDecide: (node) => this.#canDecide(node),
      note: (what) => this.#note(undefined, what),
    });
  }

  #establishedOf({ clusterId }: SimulatedNode): EstablishedPayload | undefined {
    return clusterId === undefined ? undefined : this.#clusters.of(clusterId).established;
  }

  /** Returns the servers of the node's cluster, except revoked ones. */
  #serversOf(node: SimulatedNode): readonly SimulatedNode[] {
    const servers = this.#establishedOf(node)?.servers ?? [];
    return servers
      .filter((nodeId) => !this.#revocations.has(nodeId))
      .map((nodeId) => this.#fleet.find(nodeId));
  }

  /**
   * Returns those servers that are voters and reachable from the node, possibly including the node itself.
   */
  #reachableVoters(node: SimulatedNode): readonly SimulatedNode[] {
    const epoch = this.#establishedOf(node)?.epoch ?? 0;
    return this.#serversOf(node)
      .filter(({ number }) => this.#kubernetes.isVoter(number, epoch))
      .filter((server) => server === node || this.#isConnected(server.number, node.number));
  }

  /** Whether the node can commit an API write: it is a server and reaches a majority of the servers. */
  #canDecide(node: SimulatedNode): boolean {
    const near = this.#reachableVoters(node);
    return near.includes(node) && near.length * 2 > this.#serversOf(node).length;
  }

  #createFaults(plan: FaultPlan): FaultInjector {
    return new FaultInjector(plan, {
      network: this.#network,
      timeline: this.#timeline,
      fleet: this.#fleet,
      runner: this.#runner,
      isRevoked: (nodeId) => this.#revocations.has(nodeId),
      disturbUntil: (end) => this.#recovery.disturbUntil(end),
      note: (what, node) => this.#note(node, what),
    });
  }

  #createEffects(app: SimulatedApp): EffectRunner {
    return new EffectRunner({
      timeline: this.#timeline,
      fleet: this.#fleet,
      runner: this.#runner,
      network: this.#network,
      kubernetes: this.#kubernetes,
      clusters: this.#clusters,
      views: this.#views,
      app,
      faults: this.#faults,
      revocations: this.#revocations,
      persistLateMs: this.#options.persistLateMs ?? 0,
      note: (node, what) => this.#note(node.number, what),
    });
  }

  #createRecovery(app: SimulatedApp, focus: Focus): RecoveryPhase {
    return new RecoveryPhase({
      timeline: this.#timeline,
      rng: this.#rng,
      fleet: this.#fleet,
      runner: this.#runner,
      network: this.#network,
      kubernetes: this.#kubernetes,
      clusters: this.#clusters,
      views: this.#views,
      app,
      faults: this.#faults,
      revocations: this.#revocations,
      setting: this.#setting,
      focus,
      boot: (at) => this.#boot(at),
      note: (what) => this.#note(undefined, what),
    });
  }

  #boot(at: Instant): void {
    const number = this.#fleet.all.length + 1;
    const seeds = this.#setting.isFiltered ? SEED_NODES : [];
    const node = new SimulatedNode({ ...this.#options, number, expect: this.#expect, seeds });
    this.#fleet.add(node);
    this.#recovery.disturbUntil(at);
    this.#timeline.at(at, () => this.#runner.start(node));
  }

  #isConnected(one: number, other: number): boolean {
    const [left, right] = [this.#fleet.get(one), this.#fleet.get(other)];
    if (!left.isUp || !right.isUp || left.clusterId !== right.clusterId) return false;
    if ([left, right].some(({ nodeId }) => this.#revocations.has(nodeId))) return false;
    // In this model, only a cut in both directions breaks the short exchanges over a mesh link.
    return !(this.#network.isCut(one, other) && this.#network.isCut(other, one));
  }

  /** Runs a callback later, unless the node has gone down in between. */
  #afterOn(number: number, ms: number, action: () => void): void {
    const node = this.#fleet.get(number);
    const { starts } = node;
    this.#timeline.after(ms, () => {
      if (node.isUp && node.starts === starts) action();
    });
  }

  #note(node: number | undefined, what: string): void {
    this.#trace.note(this.#timeline.now, node, what);
  }
}
