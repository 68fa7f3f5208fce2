import { randomInteger, shuffled, type Instant, type Rng } from "@cluster-os/std";
import {
  deathKnownWithinMs,
  WELL_WITHIN_MS,
  whatIsMissing,
  whoContradicts,
  whoDisagrees,
  whoIsStillIn,
} from "./ending.ts";
import { AGREED_WITHIN_MS } from "./agreement-time.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Focus, Setting } from "./faults.ts";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation, type Clusters } from "./invariants.ts";
import type { SimulatedNetwork } from "./network.ts";
import type { Outcome } from "./options.ts";
import { REVOKED_WITHIN_MS, type Revocations } from "./revocations.ts";
import type { SimulatedApp } from "./simulated-app.ts";
import type { MachineRunner, SimulatedMachine } from "./simulated-machine.ts";
import type { SimulatedKubernetes } from "./simulated-kubernetes.ts";
import type { Timeline } from "./timeline.ts";
import type { Views } from "./views.ts";

export interface FinaleHost {
  readonly timeline: Timeline;
  readonly rng: Rng;
  readonly fleet: Fleet;
  readonly runner: MachineRunner;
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
/** What comes when all is well, each at most once and in this order, with its probability. */
const SEQUELS = { grow: 0.4, kill: 0.25, hiccup: 0.25, revoke: 0.25, watch: 0.2 } as const;
type Sequel = keyof typeof SEQUELS | "blackout";
const WATCH_MS = 60_000;
/** A process that does not run for so long is not gone: nobody may hold it failed. */
const HICCUP_MS = 2_000;

/** Waits until all is well after the last fault, adds what only a healthy cluster goes through, and ends the history. */
export class Finale {
  readonly #host: FinaleHost;
  readonly #sequels: Sequel[];
  /** Nothing is expected to be well before. */
  #quietAt: Instant = 0;
  #watchUntil: Instant = 0;
  #revokeAt: Instant;
  /** When members last agreed who is alive. */
  #agreedAt: Instant = 0;
  /** How long that took after the last fault, and how long until all was well; undefined until it was so. */
  #convergedMs: number | undefined;
  #wellMs: number | undefined;
  /** The longest of these times in this history. */
  readonly #longest = { convergedMs: 0, wellMs: 0 };
  outcome: Outcome | undefined;

  constructor(host: FinaleHost) {
    this.#host = host;
    this.#revokeAt = host.setting.revokeAt;
    const names = Object.keys(SEQUELS) as (keyof typeof SEQUELS)[];
    this.#sequels = host.focus === "all" ? names.filter((name) => host.rng.fraction() < SEQUELS[name]) : [];
    if (host.setting.hasBlackout) this.#sequels.push("blackout");
  }

  begin(): void {
    this.#host.timeline.after(CHECK_EVERY_MS, () => this.#check());
  }

  disturbUntil(end: Instant): void {
    if (end <= this.#quietAt) return;
    this.#quietAt = end;
    this.#keepLongest();
  }

  #check(): void {
    const { timeline, app, revocations } = this.#host;
    const { now } = timeline;
    // Before anybody is revoked, as in bootstrap: no record gives a revoked machine its index any more.
    app.keepIndexes();
    if (now >= this.#revokeAt && revocations.decide()) this.#revokeAt = Infinity;
    revocations.repeat();
    timeline.after(CHECK_EVERY_MS, () => this.#check());
    app.talk();
    if (now < this.#quietAt) return;
    const late = whoIsStillIn(this.#scene, (nodeId) => revocations.isOut(nodeId)) ?? revocations.whoReadsOn();
    if (late !== undefined) throw new InvariantViolation(late);
    this.#requireAgreement(now);
    const missing = whatIsMissing(this.#scene);
    if (missing === undefined) this.#wellMs ??= now - this.#quietAt;
    const needsPerson = missing !== undefined && this.#isPersonNeeded(now);
    if (missing !== undefined && !needsPerson) {
      if (now > this.#quietAt + WELL_WITHIN_MS) throw new Error(`not well after the last fault: ${missing}`);
      return;
    }
    if (now < this.#watchUntil) return;
    const sequel = needsPerson ? undefined : this.#sequels.shift();
    if (sequel) return this.#play(sequel, now);
    this.#requireSound();
    this.#outcomeAt(now, needsPerson);
  }

  get #scene() {
    const { fleet, views, focus, revocations } = this.#host;
    return { fleet, views, focus, revoked: revocations.all };
  }

  #requireAgreement(now: Instant): void {
    const disagreement = whoDisagrees(this.#scene);
    if (disagreement === undefined) {
      this.#agreedAt = now;
      this.#convergedMs ??= now - this.#quietAt;
    } else if (now > Math.max(this.#agreedAt, this.#quietAt) + AGREED_WITHIN_MS)
      throw new Error(`members disagree long after the last fault: ${disagreement}`);
  }

  /** Something goes wrong anew, or the history ends. */
  #keepLongest(): void {
    const { convergedMs, wellMs } = this.#longest;
    this.#longest.convergedMs = Math.max(convergedMs, this.#convergedMs ?? 0);
    this.#longest.wellMs = Math.max(wellMs, this.#wellMs ?? 0);
    this.#convergedMs = undefined;
    this.#wellMs = undefined;
  }

  #play(sequel: Sequel, now: Instant): void {
    const { note } = this.#host;
    switch (sequel) {
      case "grow":
        return this.#grow(now);
      case "revoke":
        return this.#revoke(now);
      case "kill":
        return this.#kill(now);
      case "hiccup":
        return this.#hiccup(now);
      case "blackout":
        return this.#blackout(now);
      case "watch":
        note("all is well, and is to stay so");
        this.#watchUntil = now + WATCH_MS;
        return;
      default:
        sequel satisfies never;
    }
  }

  /** Two machines at one time, of which two servers may admit one each; but never so many that they could found a cluster. */
  #grow(now: Instant): void {
    const { note, boot, fleet } = this.#host;
    const count = fleet.all.length > 4 ? 2 : 1;
    note(`${count} more`);
    for (let more = 0; more < count; more += 1) boot(now + 500);
  }

  #revoke(now: Instant): void {
    if (this.#host.revocations.decide()) this.#watchUntil = now + 2 * REVOKED_WITHIN_MS;
  }

  /** A machine crashes while nothing else is wrong, and comes back later: all others know within a bound. */
  #kill(now: Instant): void {
    const { fleet, timeline, faults, views } = this.#host;
    const victim = this.#pick(
      fleet.all.filter((machine) => machine.isUp && this.#peersOf(machine).length >= 2),
    );
    if (!victim) return;
    const withinMs = deathKnownWithinMs(fleet.all.length);
    views.watchDeath(victim.nodeId);
    faults.strike({ kind: "crash", at: now, ms: withinMs + 2_000, machine: victim.number, isMidStep: false });
    timeline.after(withinMs, () => views.requireDeathKnown(victim, this.#peersOf(victim)));
  }

  /**
   * All lose their power at once. When it is back, a switch between two parts of them is not, for a while; the other ones may carry
   * no multicast any more, so that machines have nothing but their memory of each other.
   */
  #blackout(now: Instant): void {
    const { fleet, faults, network, rng, note } = this.#host;
    if (rng.fraction() < 0.5) network.hasMulticast = false;
    note(`a power cut; multicast is ${network.hasMulticast ? "carried" : "filtered"}`);
    for (const machine of fleet.numbers)
      faults.strike({
        kind: "crash",
        at: now,
        ms: 1_000 + 4_000 * rng.fraction(),
        machine,
        isMidStep: false,
      });
    const side = shuffled(rng, fleet.numbers).slice(0, 1 + randomInteger(rng, fleet.all.length));
    faults.strike({ kind: "partition", at: now, ms: 60_000 * rng.fraction(), side, isOneWay: false });
  }

  /** The other members of its cluster that are up; nobody for a machine that is revoked. */
  #peersOf({ nodeId: self, homeId }: SimulatedMachine): readonly SimulatedMachine[] {
    const { revocations } = this.#host;
    if (revocations.has(self)) return [];
    return this.#host.fleet.all.filter(
      ({ nodeId, clusterId }) =>
        nodeId !== self && !revocations.has(nodeId) && clusterId !== undefined && clusterId === homeId,
    );
  }

  #hiccup(now: Instant): void {
    const { fleet, runner, note } = this.#host;
    const victim = this.#pick(fleet.all.filter(({ isUp }) => isUp));
    if (!victim) return;
    note(`${victim.number} does not run for ${HICCUP_MS} ms`);
    runner.freeze(victim, HICCUP_MS);
    this.#watchUntil = now + 10 * HICCUP_MS;
  }

  #pick(machines: readonly SimulatedMachine[]): SimulatedMachine | undefined {
    return machines[randomInteger(this.#host.rng, machines.length)];
  }

  /** The limit that formation states: the initialiser is lost for good, and those who joined it may not vote. */
  #isPersonNeeded(now: Instant): boolean {
    const { fleet, clusters } = this.#host;
    if (!fleet.all.some(({ isLost }) => isLost) || clusters.all.some(({ established }) => established))
      return false;
    const isStuck = fleet.all.some(({ isLost, protocol }) =>
      isLost ? false : protocol?.status.diagnostics.some(({ kind }) => kind === "initialiser-lost"),
    );
    return isStuck && now > this.#quietAt + WELL_WITHIN_MS / 2;
  }

  /** What must hold at the end of any history. */
  #requireSound(): void {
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
      if (stale) throw new InvariantViolation(`${stale.number} keeps what it began under a former epoch`);
    }
    const contradiction = this.#host.focus === "all" ? whoContradicts(this.#scene) : undefined;
    if (contradiction !== undefined) throw new InvariantViolation(contradiction);
  }

  #outcomeAt(now: Instant, needsPerson: boolean): void {
    this.#keepLongest();
    const { clusters, runner } = this.#host;
    const epochs = Math.max(0, ...clusters.all.map(({ established }) => established?.epoch ?? 0)) + 1;
    this.outcome = {
      durationMs: now,
      ...this.#longest,
      steps: runner.steps,
      epochs,
      clusters: clusters.all.length,
      needsPerson,
    };
  }
}
