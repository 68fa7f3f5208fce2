import { GENESIS_RING_KEY_ID } from "@cluster-os/admission";
import type { RingKeyStatus } from "@cluster-os/formation";
import type { NodeId } from "@cluster-os/identity";
import { randomInteger, type Instant, type Rng } from "@cluster-os/std";
import { AGREED_WITHIN_MS } from "./agreement-time.ts";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation } from "./invariants.ts";
import type { MachineRunner, SimulatedMachine } from "./simulated-machine.ts";

export interface RevocationsHost {
  readonly rng: Rng;
  readonly fleet: Fleet;
  readonly runner: MachineRunner;
  readonly now: () => Instant;
  /** When the last of the faults that have begun is put right. */
  readonly disturbedUntil: () => Instant;
  /** Who runs the control plane of a machine's cluster; nobody before that is established. */
  readonly serversOf: (machine: SimulatedMachine) => readonly SimulatedMachine[];
  /** Those of them that vote and that the machine reaches. */
  readonly votersNear: (machine: SimulatedMachine) => readonly SimulatedMachine[];
  /** Whether a machine can have the API decide something: a majority of the servers hears it. */
  readonly canDecide: (machine: SimulatedMachine) => boolean;
  readonly note: (what: string) => void;
}

/** A revoked machine is nobody's member after this, in milliseconds, where nothing else is wrong. */
export const REVOKED_WITHIN_MS = 15_000;

/**
 * Who was revoked, as the API has it, and what must follow: whoever serves signs it until all know, nobody holds the machine a
 * member after its time, and it never holds a ring key whose maker knew.
 */
export class Revocations {
  readonly #host: RevocationsHost;
  readonly #revokedAt = new Map<NodeId, Instant>();
  /** The ring keys that a machine ever held, by ID, and the one that it seals with; of none that has had but that of genesis. */
  readonly #rings = new Map<NodeId, { readonly held: Set<number>; sealing: number }>();
  /** By the ID of a ring key, whom its maker had shut out. */
  readonly #shutOut = new Map<number, ReadonlySet<NodeId>>();

  constructor(host: RevocationsHost) {
    this.#host = host;
  }

  get all(): ReadonlySet<NodeId> {
    return new Set(this.#revokedAt.keys());
  }

  /** Has some member revoked, whether it is there or not, also a server. Says whether anybody could decide it. */
  decide(): boolean {
    const { fleet, rng, now, canDecide, note } = this.#host;
    const server = fleet.all.find((machine) => machine.isUp && canDecide(machine));
    if (!server) return false;
    const candidates = fleet.all.filter(
      (machine) =>
        server.protocol?.roster?.isAdmitted(machine.nodeId) &&
        !this.has(machine.nodeId) &&
        this.#canDoWithout(server, machine),
    );
    const victim = candidates[randomInteger(rng, candidates.length)];
    if (!victim) return false;
    note(`${server.number} revokes ${victim.number}`);
    this.#revokedAt.set(victim.nodeId, now());
    this.repeat();
    return true;
  }

  /** A server takes its vote with it: a majority of those that stay must be there, as bootstrap's `planRevocation` has it. */
  #canDoWithout(server: SimulatedMachine, victim: SimulatedMachine): boolean {
    const { serversOf, votersNear } = this.#host;
    const isOther = (machine: SimulatedMachine): boolean => machine !== victim;
    const [staying, living] = [serversOf(server), votersNear(server)].map(
      (all) => all.filter(isOther).length,
    );
    return (living ?? 0) * 2 > (staying ?? 0);
  }

  /** To be called every now and then: whoever reaches the API signs what it finds there and its machine does not know yet. */
  repeat(): void {
    if (this.#revokedAt.size === 0) return;
    const { fleet, canDecide } = this.#host;
    for (const machine of fleet.all) if (machine.isUp && canDecide(machine)) this.#sign(machine);
  }

  #sign(server: SimulatedMachine): void {
    for (const [nodeId, revokedAt] of this.#revokedAt)
      if (server.protocol?.roster?.isRevoked(nodeId) === false)
        this.#host.runner.step(server, { kind: "revoke", nodeId, revokedAt: Math.round(revokedAt) });
  }

  has(nodeId: NodeId): boolean {
    return this.#revokedAt.has(nodeId);
  }

  /** Whether nobody may hold the machine a member any more: everybody had the time to hear of it. */
  isOut(nodeId: NodeId): boolean {
    const revokedAt = this.#revokedAt.get(nodeId);
    if (revokedAt === undefined) return false;
    const { now, disturbedUntil } = this.#host;
    return now() >= Math.max(revokedAt + REVOKED_WITHIN_MS, disturbedUntil() + AGREED_WITHIN_MS);
  }

  /** A revoked machine that can read what a member sends, though everybody had the time for another ring key. */
  whoReadsOn(): string | undefined {
    const { fleet } = this.#host;
    for (const nodeId of this.#revokedAt.keys()) {
      if (!this.isOut(nodeId)) continue;
      const { held } = this.#ringOf(nodeId);
      const read = fleet.all.find(
        (machine) =>
          machine.isUp &&
          machine.clusterId !== undefined &&
          machine.clusterId === fleet.find(nodeId).homeId &&
          !this.has(machine.nodeId) &&
          held.has(this.#ringOf(machine.nodeId).sealing),
      );
      if (read) return `${fleet.find(nodeId).number}, which was revoked, can read what ${read.number} sends`;
    }
    return undefined;
  }

  #ringOf(nodeId: NodeId) {
    const ring = this.#rings.get(nodeId) ?? {
      held: new Set([GENESIS_RING_KEY_ID]),
      sealing: GENESIS_RING_KEY_ID,
    };
    this.#rings.set(nodeId, ring);
    return ring;
  }

  /** What a machine says of the ring keys it holds. Whoever holds one first made it. */
  noteRing({ nodeId, number, protocol }: SimulatedMachine, { held, sealing }: RingKeyStatus): void {
    const ring = this.#ringOf(nodeId);
    ring.held.add(held);
    ring.sealing = sealing;
    const known = [...this.#revokedAt.keys()].filter((revoked) => protocol?.roster?.revocationOf(revoked));
    const shutOut = this.#shutOut.get(held) ?? new Set(known);
    this.#shutOut.set(held, shutOut);
    if (shutOut.has(nodeId))
      throw new InvariantViolation(
        `${number}, which was revoked, holds ring key ${held}, made to shut it out`,
      );
  }
}
