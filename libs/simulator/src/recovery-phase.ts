import { randomInteger, shuffled, type Instant, type Rng } from "@cluster-os/std";
import {
  deathKnownWithinMs,
  HEALTHY_WITHIN_MS,
  findIncomplete,
  findViewMismatch,
  findDisagreement,
  findRevokedMember,
} from "./final-checks.ts";
import { AGREED_WITHIN_MS } from "./agreement-time.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Focus, Setting } from "./faults.ts";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation, type Clusters } from "./invariants.ts";
import type { SimulatedNetwork } from "./network.ts";
import type { Outcome } from "./options.ts";
import { REVOKED_WITHIN_MS, type Revocations } from "./revocations.ts";
import type { SimulatedApp } from "./simulated-app.ts";
import type { NodeRunner, SimulatedNode } from "./simulated-node.ts";
import type { SimulatedKubernetes } from "./simulated-kubernetes.ts";
import type { Timeline } from "./timeline.ts";
import type { Views } from "./views.ts";

export interface RecoveryHost {
  readonly timeline: Timeline;
  readonly rng: Rng;
  readonly fleet: Fleet;
  readonly runner: NodeRunner;
  readonly network: SimulatedNetwork;
  readonly kubernetes: SimulatedKubernetes;
  readonly clusters: Clusters;
  readonly views: Views;
  readonly app: SimulatedApp;
  readonly faults: FaultInjector;
  readonly revocations: Revocations;
  readonly setting: Setting;
  readonly focus: Focus;
  readonly boot: (at: Instant) => void;
  readonly note: (what: string) => void;
}

const CHECK_EVERY_MS = 1_000;
/**
 * The scenarios that may follow once the cluster is healthy, with their probabilities. Each runs at most
 * once, in this order.
 */
const SCENARIOS = { grow: 0.4, kill: 0.25, hiccup: 0.25, revoke: 0.25, watch: 0.2 } as const;
type Scenario = keyof typeof SCENARIOS | "blackout";
const WATCH_MS = 60_000;
/** A process that pauses for this long must not be declared failed. */
const PAUSE_MS = 2_000;

/**
 * Waits for the cluster to recover from the last fault, runs the scenarios that need a healthy cluster, and
 * ends the run.
 */
export class RecoveryPhase {
  readonly #host: RecoveryHost;
  readonly #scenarios: Scenario[];
  /** The cluster need not be healthy before this time. */
  #quietAt: Instant = 0;
  #watchUntil: Instant = 0;
  #revokeAt: Instant;
  /** When the members last agreed on which nodes are alive. */
  #agreedAt: Instant = 0;
  /** The times from the last fault to agreement and to a healthy cluster. Undefined until then. */
  #convergedMs: number | undefined;
  #healthyMs: number | undefined;
  /** The maximum of each of these times in this run. */
  readonly #longest = { convergedMs: 0, wellMs: 0 };
  outcome: Outcome | undefined;

  constructor(host: RecoveryHost) {
    this.#host = host;
    this.#revokeAt = host.setting.revokeAt;
    const names = Object.keys(SCENARIOS) as (keyof typeof SCENARIOS)[];
    this.#scenarios =
      host.focus === "all" ? names.filter((name) => host.rng.fraction() < SCENARIOS[name]) : [];
    if (host.setting.hasBlackout) this.#scenarios.push("blackout");
  }

  start(): void {
    this.#host.timeline.after(CHECK_EVERY_MS, () => this.#check());
  }

  disturbUntil(end: Instant): void {
    if (end <= this.#quietAt) return;
    this.#quietAt = end;
    this.#updateLongest();
  }

  #check(): void {
    const { timeline, app, revocations } = this.#host;
    const { now } = timeline;
    // Runs before any revocation, as in bootstrap, because no record holds the index of a revoked node.
    app.reconcileIndexes();
    if (now >= this.#revokeAt && revocations.decide()) this.#revokeAt = Infinity;
    revocations.repeat();
    timeline.after(CHECK_EVERY_MS, () => this.#check());
    app.sendMessage();
    if (now < this.#quietAt) return;
    const late =
      findRevokedMember(this.#scene, (nodeId) => revocations.isOut(nodeId)) ??
      revocations.findRevokedReader();
    if (late !== undefined) throw new InvariantViolation(late);
    this.#requireAgreement(now);
    const missing = findIncomplete(this.#scene);
    if (missing === undefined) this.#healthyMs ??= now - this.#quietAt;
    const needsAdministrator = missing !== undefined && this.#needsAdministrator(now);
    if (missing !== undefined && !needsAdministrator) {
      if (now > this.#quietAt + HEALTHY_WITHIN_MS)
        throw new Error(`not healthy after the last fault: ${missing}`);
      return;
    }
    if (now < this.#watchUntil) return;
    const scenario = needsAdministrator ? undefined : this.#scenarios.shift();
    if (scenario) return this.#play(scenario, now);
    this.#checkFinalInvariants();
    this.#outcomeAt(now, needsAdministrator);
  }

  get #scene() {
    const { fleet, views, focus, revocations } = this.#host;
    return { fleet, views, focus, revoked: revocations.all };
  }

  #requireAgreement(now: Instant): void {
    const disagreement = findDisagreement(this.#scene);
    if (disagreement === undefined) {
      this.#agreedAt = now;
      this.#convergedMs ??= now - this.#quietAt;
    } else if (now > Math.max(this.#agreedAt, this.#quietAt) + AGREED_WITHIN_MS)
      throw new Error(`members disagree long after the last fault: ${disagreement}`);
  }

  /** Updates the maximum recovery times. Called when a new fault starts or the run ends. */
  #updateLongest(): void {
    const { convergedMs, wellMs } = this.#longest;
    this.#longest.convergedMs = Math.max(convergedMs, this.#convergedMs ?? 0);
    this.#longest.wellMs = Math.max(wellMs, this.#healthyMs ?? 0);
    this.#convergedMs = undefined;
    this.#healthyMs = undefined;
  }

  #play(scenario: Scenario, now: Instant): void {
    const { note } = this.#host;
    switch (scenario) {
      case "grow":
        return this.#grow(now);
      case "revoke":
        return this.#revoke(now);
      case "kill":
        return this.#kill(now);
      case "hiccup":
        return this.#pauseProcess(now);
      case "blackout":
        return this.#blackout(now);
      case "watch":
        note("the cluster is healthy and must stay healthy");
        this.#watchUntil = now + WATCH_MS;
        return;
      default:
        scenario satisfies never;
    }
  }

  /**
   * Adds up to two nodes at once, so that different servers may admit them concurrently. There are never
   * enough new nodes to bootstrap a cluster of their own.
   */
  #grow(now: Instant): void {
    const { note, boot, fleet } = this.#host;
    const count = fleet.all.length > 4 ? 2 : 1;
    note(`${count} more`);
    for (let more = 0; more < count; more += 1) boot(now + 500);
  }

  #revoke(now: Instant): void {
    if (this.#host.revocations.decide()) this.#watchUntil = now + 2 * REVOKED_WITHIN_MS;
  }

  /**
   * Crashes one node of a healthy cluster and restarts it later. All others must detect the crash in time.
   */
  #kill(now: Instant): void {
    const { fleet, timeline, faults, views } = this.#host;
    const victim = this.#pick(fleet.all.filter((node) => node.isUp && this.#peersOf(node).length >= 2));
    if (!victim) return;
    const withinMs = deathKnownWithinMs(fleet.all.length);
    views.watchDeath(victim.nodeId);
    faults.inject({ kind: "crash", at: now, ms: withinMs + 2_000, node: victim.number, isMidStep: false });
    timeline.after(withinMs, () => views.requireDeathKnown(victim, this.#peersOf(victim)));
  }

  /**
   * Cuts the power of all nodes at once. When it returns, the network stays partitioned for a while and may
   * have lost multicast, so that nodes must rely on the peer addresses that they have stored.
   */
  #blackout(now: Instant): void {
    const { fleet, faults, network, rng, note } = this.#host;
    if (rng.fraction() < 0.5) network.hasMulticast = false;
    note(`a power cut; multicast is ${network.hasMulticast ? "forwarded" : "filtered"}`);
    for (const node of fleet.numbers)
      faults.inject({
        kind: "crash",
        at: now,
        ms: 1_000 + 4_000 * rng.fraction(),
        node,
        isMidStep: false,
      });
    const side = shuffled(rng, fleet.numbers).slice(0, 1 + randomInteger(rng, fleet.all.length));
    faults.inject({ kind: "partition", at: now, ms: 60_000 * rng.fraction(), side, isOneWay: false });
  }

  /** Returns the other running members of the node's cluster, or none if the node is revoked. */
  #peersOf({ nodeId: self, homeId }: SimulatedNode): readonly SimulatedNode[] {
    const { revocations } = this.#host;
    if (revocations.has(self)) return [];
    return this.#host.fleet.all.filter(
      ({ nodeId, clusterId }) =>
        nodeId !== self && !revocations.has(nodeId) && clusterId !== undefined && clusterId === homeId,
    );
  }

  #pauseProcess(now: Instant): void {
    const { fleet, runner, note } = this.#host;
    const victim = this.#pick(fleet.all.filter(({ isUp }) => isUp));
    if (!victim) return;
    note(`${victim.number} does not run for ${PAUSE_MS} ms`);
    runner.freeze(victim, PAUSE_MS);
    this.#watchUntil = now + 10 * PAUSE_MS;
  }

  #pick(nodes: readonly SimulatedNode[]): SimulatedNode | undefined {
    return nodes[randomInteger(this.#host.rng, nodes.length)];
  }

  /**
   * Detects formation's documented limit: the initializer has failed permanently, and the servers that joined
   * it may not vote.
   */
  #needsAdministrator(now: Instant): boolean {
    const { fleet, clusters } = this.#host;
    if (!fleet.all.some(({ isLost }) => isLost) || clusters.all.some(({ established }) => established))
      return false;
    const isStuck = fleet.all.some(({ isLost, protocol }) =>
      isLost ? false : protocol?.status.diagnostics.some(({ kind }) => kind === "initialiser-lost"),
    );
    return isStuck && now > this.#quietAt + HEALTHY_WITHIN_MS / 2;
  }

  /** Checks the invariants that must hold at the end of every run. */
  #checkFinalInvariants(): void {
    const { fleet, clusters, kubernetes, revocations } = this.#host;
    for (const { protocol, clusterId } of fleet.all) {
      if (clusterId === undefined) continue;
      for (const { nodeId, index } of protocol?.roster?.entries() ?? [])
        clusters.of(clusterId).noteIndex(nodeId, index);
    }
    if (this.#host.focus === "genesis") return;
    for (const { established } of clusters.all) {
      if (!established) continue;
      const servers = established.servers.filter((nodeId) => !revocations.has(nodeId));
      const voters = servers.filter((nodeId) =>
        kubernetes.isVoter(fleet.find(nodeId).number, established.epoch),
      );
      if (voters.length * 2 <= servers.length)
        throw new InvariantViolation(`only ${voters.length} servers are voters of the established epoch`);
      const stale = servers
        .map((nodeId) => fleet.find(nodeId))
        .find(({ number, isUp }) => isUp && kubernetes.isStale(number, established.epoch));
      if (stale) throw new InvariantViolation(`${stale.number} still has state from a former epoch`);
    }
    const contradiction = this.#host.focus === "all" ? findViewMismatch(this.#scene) : undefined;
    if (contradiction !== undefined) throw new InvariantViolation(contradiction);
  }

  #outcomeAt(now: Instant, needsAdministrator: boolean): void {
    this.#updateLongest();
    const { clusters, runner } = this.#host;
    const epochs = Math.max(0, ...clusters.all.map(({ established }) => established?.epoch ?? 0)) + 1;
    this.outcome = {
      durationMs: now,
      ...this.#longest,
      steps: runner.steps,
      epochs,
      clusters: clusters.all.length,
      needsPerson: needsAdministrator,
    };
  }
}
