import {
  decodeMessage,
  encodeMessage,
  newest,
  type ReplicaId,
  type ReplicationEffect,
} from "@cluster-os/replication";
import { randomInteger, seededRng, shuffled, type Instant, type Rng } from "@cluster-os/std";
import { EventQueue } from "../event-queue.ts";
import { SimulatedNetwork } from "../network.ts";
import { NodeClock } from "../replication/clock.ts";
import { Ledger } from "../replication/ledger.ts";
import { NAME, ReplicaNode, type ReplicationVariation } from "../replication/node.ts";
import { Host } from "./host.ts";
import { LeaseObject, type Lease } from "./lease.ts";
import { Nominator } from "./nominator.ts";
import { HOLD_MS } from "./times.ts";

const SECOND = 1000;
const ROUND_MS = 500;
/** The period while the service is about to start. */
const TAKEOVER_ROUND_MS = 100;
/** The default clock drift. Drift beyond the safety margin would break any time-limited promise. */
const DEFAULT_DRIFT = 0.02;

export interface FencingVariation extends ReplicationVariation {
  /** The maximum clock drift, as a fraction. */
  readonly drift?: number;
}

/**
 * The nodes that replicate a service's state and may run it, the Kubernetes API with the Lease, and the
 * nominator.
 */
export class FencedWorld {
  readonly ledger = new Ledger();
  readonly trace: string[] = [];
  readonly rng: Rng;
  readonly network: SimulatedNetwork;
  readonly hosts: readonly Host[];
  now: Instant = 0;
  /** The API is unavailable until this time. */
  apiDownUntil: Instant = 0;
  readonly #cutOffUntil = new Map<ReplicaId, Instant>();
  /**
   * When each node's overload ends. An overloaded node often hangs at the worst time, between a request and
   * its response.
   */
  readonly busyUntil = new Map<ReplicaId, Instant>();
  readonly #events = new EventQueue();
  readonly #lease: LeaseObject;
  readonly #nominator = new Nominator();
  readonly #nominatorClock: NodeClock;
  #writes = 0;

  constructor(seed: number, variation: FencingVariation) {
    this.rng = seededRng(seed);
    this.network = new SimulatedNetwork(this.rng, {
      loss: this.rng.fraction() * 0.1,
      duplication: 0.05,
      delayMs: [0.2, 1 + this.rng.fraction() * 40],
    });
    const count = this.#chance(2) ? 5 : 3;
    const ids = Array.from({ length: count }, (_, at) => `n${at}`);
    const initialMembers = ids.slice(0, 3);
    const clock = (): NodeClock => {
      const rate = 1 + (this.rng.fraction() * 2 - 1) * (variation.drift ?? DEFAULT_DRIFT);
      return new NodeClock(-randomInteger(this.rng, 100 * SECOND), rate);
    };
    this.#nominatorClock = clock();
    this.#lease = new LeaseObject(ids[0] ?? "");
    const environment = {
      rng: this.rng,
      ledger: this.ledger,
      variation,
      config: { holdMs: HOLD_MS, paceMs: 100 },
      now: () => this.now,
      at: (when: Instant, action: () => void) => this.#events.put(when, action),
      send: (from: ReplicaId, effect: Extract<ReplicationEffect, { kind: "send" }>) =>
        this.#send(from, effect),
      diskMs: () => 0.2 + this.rng.fraction() * 5,
      note: ({ id }: ReplicaNode, what: string) => this.note(`${id} ${what}`),
    };
    this.hosts = ids.map(
      (id) =>
        new Host(new ReplicaNode(id, environment, clock()), {
          initialMembers,
          now: () => this.now,
          write: (host, changes, done) => this.#write(host, changes, done),
          note: (what) => this.note(what),
        }),
    );
    for (const host of this.hosts) {
      host.replica.start();
      this.in(randomInteger(this.rng, ROUND_MS), () => this.#round(host));
    }
    this.#every(200, () => this.#nominate());
    this.#every(300, () => this.#work());
  }

  get running(): readonly Host[] {
    return this.hosts.filter(({ runs }) => runs !== undefined);
  }

  get holder(): ReplicaId | undefined {
    return this.#lease.lease.holder;
  }

  runUntil(end: Instant): void {
    while (this.#events.nextAt <= end && this.ledger.violation === undefined) {
      const event = this.#events.take();
      if (!event) return;
      this.now = event.at;
      event.action();
      const { running } = this;
      if (running.length > 1)
        this.ledger.reportViolation(
          `the service runs on ${running.map(({ replica }) => replica.id).join(" and ")}`,
        );
    }
    this.now = Math.max(this.now, end);
  }

  note(what: string): void {
    this.trace.push(`${(this.now / SECOND).toFixed(3)} s ${what}`);
  }

  in(ms: number, action: () => void): void {
    this.#events.put(this.now + ms, action);
  }

  /** Requests that the holder release the Lease. */
  requestMove(): void {
    this.note("a move of the service is requested");
    this.#lease.write(this.#lease.lease, { isReleaseWanted: true });
  }

  requestReplicas(replicas: readonly ReplicaId[]): void {
    this.note(`the desired set is ${replicas.join(" ")}`);
    for (const { replica } of this.hosts) replica.deliver({ kind: "wish-replicas", replicas });
  }

  #round(host: Host): void {
    const { frozenUntil } = host.replica;
    if (this.now < frozenUntil) return this.#events.put(frozenUntil, () => this.#round(host));
    if (this.#reachesApi(host)) host.seen = this.#lease.lease;
    host.round();
    this.in(host.isTakingOver ? TAKEOVER_ROUND_MS : ROUND_MS, () => this.#round(host));
  }

  /** Disconnects one node from the API for `ms`. */
  disconnectFromApi({ replica: { id } }: Host, ms: number): void {
    this.#cutOffUntil.set(id, Math.max(this.#cutOffUntil.get(id) ?? 0, this.now + ms));
  }

  #reachesApi({ replica: { id } }: Host): boolean {
    return this.now >= Math.max(this.apiDownUntil, this.#cutOffUntil.get(id) ?? 0);
  }

  /** Writes the Lease with a delay in each direction. A frozen process gets the response when it resumes. */
  #write(host: Host, changes: Partial<Lease>, done: () => void): void {
    const { seen, replica } = host;
    const { core } = replica;
    if (!seen) return;
    this.in(this.#delayMs(), () => {
      if (!this.#reachesApi(host) || !this.#lease.write(seen, changes)) return;
      const respond = (): void => {
        if (replica.core !== core) return;
        if (this.now < replica.frozenUntil) return this.#events.put(replica.frozenUntil, respond);
        done();
      };
      this.in(this.#delayMs(), respond);
    });
  }

  /** Usually a few milliseconds, but sometimes as long as the request timeout. */
  #delayMs(): number {
    return this.#chance(20) ? randomInteger(this.rng, 2 * SECOND) : 1 + randomInteger(this.rng, 20);
  }

  #nominate(): void {
    if (this.now < this.apiDownUntil) return;
    const { lease } = this.#lease;
    if (!this.#nominator.observe(lease, this.#nominatorClock.read(this.now))) return;
    const reports = this.hosts.flatMap(({ replica: { core } }) => (core ? [core.report()] : []));
    const choice = newest(
      reports,
      this.hosts.slice(0, 3).map(({ replica }) => replica.id),
    );
    if (choice.kind === "waiting") return;
    const available = shuffled(
      this.rng,
      choice.replicas.filter((id) => reports.some(({ replica }) => replica === id)),
    );
    const holder = Nominator.choose(available, lease.holder);
    if (holder === undefined) return;
    this.note(`${holder} is nominated for epoch ${lease.epoch + 1}`);
    this.#lease.write(lease, { epoch: lease.epoch + 1, holder, isReleaseWanted: false });
  }

  #work(): void {
    for (const { replica } of this.running) {
      if (this.now < replica.frozenUntil) continue;
      this.#writes += 1;
      replica.write("job_state", `${this.#writes} jobs, by ${replica.id}`);
    }
  }

  #send(from: ReplicaId, { to, message }: Extract<ReplicationEffect, { kind: "send" }>): void {
    const isBusy = this.now < (this.busyUntil.get(from) ?? 0);
    if (message.kind === "hold" && isBusy && this.#chance(4)) this.#hang(from);
    const bytes = encodeMessage(NAME, message);
    const receiver = this.hosts.find(({ replica: { id } }) => id === to)?.replica;
    if (!receiver) return;
    this.network.transmit(indexOf(from), indexOf(to), { bytes }, (delayMs) =>
      this.in(delayMs, () =>
        receiver.deliver({ kind: "message", from, message: decodeMessage(bytes).message }),
      ),
    );
  }

  #hang(id: ReplicaId): void {
    const replica = this.hosts[indexOf(id)]?.replica;
    if (replica)
      replica.frozenUntil = Math.max(replica.frozenUntil, this.now + randomInteger(this.rng, 5 * SECOND));
  }

  #every(ms: number, action: () => void): void {
    this.in(ms, () => {
      action();
      this.#every(ms, action);
    });
  }

  #chance(oneIn: number): boolean {
    return randomInteger(this.rng, oneIn) === 0;
  }
}

export function indexOf(id: ReplicaId): number {
  return Number(id.slice(1));
}
