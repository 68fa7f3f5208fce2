import type { ReplicaId } from "@cluster-os/replication";
import type { Instant } from "@cluster-os/std";
import type { ReplicaNode } from "../replication/node.ts";
import type { Lease } from "./lease.ts";
import { TAKEOVER_TIMEOUT_MS, DEADLINE_MARGIN_MS, LEASE_MS } from "./times.ts";

/** A host's interface to the simulation. */
export interface HostEnvironment {
  readonly initialMembers: readonly ReplicaId[];
  now(): Instant;
  /** Updates the Lease if it still has the version that the host saw. `done` is called later, or never. */
  write(host: Host, changes: Partial<Lease>, done: () => void): void;
  note(what: string): void;
}

/** The running service, with the deadline that the kernel enforces, in the node's local time. */
interface Service {
  readonly epoch: number;
  readonly deadline: Instant;
}

/**
 * A node that may run the service. It models node-agent, which extends the service's deadline, and the
 * kernel, which kills the service at that deadline even if processes are frozen.
 */
export class Host {
  readonly replica: ReplicaNode;
  readonly #world: HostEnvironment;
  /** The Lease as last received from the API. */
  seen: Lease | undefined;
  /** Whether the service's unit is active. The service cannot start without it. */
  #isUp = false;
  #service: Service | undefined;
  /** When this node became the holder. */
  #named: { readonly epoch: number; readonly at: Instant } | undefined;
  /** How often the service started on this node. */
  starts = 0;

  constructor(replica: ReplicaNode, world: HostEnvironment) {
    this.replica = replica;
    this.#world = world;
  }

  /** The epoch in which the service runs, or undefined if it is stopped or its deadline has passed. */
  get runs(): number | undefined {
    const service = this.#service;
    return service && this.replica.now < service.deadline ? service.epoch : undefined;
  }

  get isTakingOver(): boolean {
    return this.seen?.holder === this.replica.id && this.runs === undefined;
  }

  /** Stops the service and its unit at once, as a power loss does. */
  halt(): void {
    this.#isUp = false;
    this.#service = undefined;
  }

  /** Runs one iteration of node-agent, which happens twice a second. */
  round(): void {
    const { seen, runs } = this;
    const { core, id, frozenUntil } = this.replica;
    if (!core || !seen || this.#world.now() < frozenUntil) return;
    const { epoch, isReleaseWanted } = seen;
    const isMine = seen.holder === id && core.report().promised <= epoch;
    if (!isMine || isReleaseWanted || (runs !== undefined && runs !== epoch)) this.#stop();
    if (!isMine) return;
    if (isReleaseWanted) return this.#world.write(this, { holder: undefined }, () => {});
    this.#lead(epoch);
    this.#extendByHold();
    this.#renew(epoch);
  }

  /** Stops the service cleanly and releases the replicas' hold, so that a successor need not wait for it. */
  #stop(): void {
    if (this.runs !== undefined) this.#world.note(`${this.replica.id} stops the service`);
    this.halt();
    this.replica.deliver({ kind: "release" });
  }

  #lead(epoch: number): void {
    if (!this.#leads(epoch)) {
      const nomination = { epoch, replicas: this.#world.initialMembers, mayFound: epoch === 1 };
      this.replica.deliver({ kind: "lead", nomination });
    } else this.#isUp = true;
  }

  #leads(epoch: number): boolean {
    const role = this.replica.core?.role;
    return role?.kind === "leader" && role.epoch === epoch;
  }

  /**
   * Renews the Lease. The service starts only on a node that has the newest state, but then keeps running
   * even if the other replicas fail.
   */
  #renew(epoch: number): void {
    const mayRun = this.runs === epoch || this.#leads(epoch);
    if (this.#named?.epoch !== epoch) this.#named = { epoch, at: this.replica.now };
    if (!mayRun && this.replica.now - this.#named.at > TAKEOVER_TIMEOUT_MS) return;
    const requestedAt = this.replica.now;
    this.#world.write(this, {}, () => {
      if (mayRun) this.#extend(epoch, requestedAt + LEASE_MS - DEADLINE_MARGIN_MS);
    });
  }

  #extendByHold(): void {
    const { runs } = this;
    const heldUntil = this.replica.core?.status().heldUntil;
    if (runs === undefined || heldUntil === undefined || !this.#leads(runs)) return;
    this.#extend(runs, heldUntil - DEADLINE_MARGIN_MS);
  }

  #extend(epoch: number, deadline: Instant): void {
    const { runs } = this;
    // The response may have been delayed.
    if (!this.#isUp || deadline <= this.replica.now || epoch < (runs ?? 0)) return;
    if (runs === undefined) {
      this.starts += 1;
      this.#world.note(`${this.replica.id} runs the service in epoch ${epoch}`);
    }
    const before = runs === undefined ? -Infinity : (this.#service?.deadline ?? -Infinity);
    this.#service = { epoch, deadline: Math.max(before, deadline) };
  }
}
