import { GENESIS_RING_KEY_ID } from "@cluster-os/admission";
import type { RingKeyStatus } from "@cluster-os/formation";
import type { NodeId } from "@cluster-os/identity";
import { randomInteger, type Instant, type Rng } from "@cluster-os/std";
import { AGREED_WITHIN_MS } from "./agreement-time.ts";
import type { Fleet } from "./fleet.ts";
import { InvariantViolation } from "./invariants.ts";
import type { NodeRunner, SimulatedNode } from "./simulated-node.ts";

export interface RevocationsHost {
  readonly rng: Rng;
  readonly fleet: Fleet;
  readonly runner: NodeRunner;
  readonly now: () => Instant;
  /** When the last fault that has started ends. */
  readonly disturbedUntil: () => Instant;
  /** Returns the servers of the node's cluster, or none before the control plane is established. */
  readonly serversOf: (node: SimulatedNode) => readonly SimulatedNode[];
  /** Returns those servers that are voters and reachable from the node. */
  readonly reachableVoters: (node: SimulatedNode) => readonly SimulatedNode[];
  /** Whether the node can commit an API write, which needs a majority of the servers. */
  readonly canDecide: (node: SimulatedNode) => boolean;
  readonly note: (what: string) => void;
}

/** Without faults, all members drop a revoked node within this time. */
export const REVOKED_WITHIN_MS = 15_000;

/**
 * Models the revocations stored in the API and checks their effects. Servers sign a revocation until all
 * members know it. After a deadline, no member may list the revoked node, and that node must never get a ring
 * key whose creator knew of the revocation.
 */
export class Revocations {
  readonly #host: RevocationsHost;
  readonly #revokedAt = new Map<NodeId, Instant>();
  /**
   * The IDs of all ring keys that each node has held, and of the one that it encrypts with. Nodes that have
   * had only the genesis key may be missing.
   */
  readonly #rings = new Map<NodeId, { readonly held: Set<number>; sealing: number }>();
  /** For each ring key ID, the nodes that its creator knew to be revoked. */
  readonly #shutOut = new Map<number, ReadonlySet<NodeId>>();

  constructor(host: RevocationsHost) {
    this.#host = host;
  }

  get all(): ReadonlySet<NodeId> {
    return new Set(this.#revokedAt.keys());
  }

  /** Revokes a random member, which may be down or a server. Returns whether a revocation was committed. */
  decide(): boolean {
    const { fleet, rng, now, canDecide, note } = this.#host;
    const server = fleet.all.find((node) => node.isUp && canDecide(node));
    if (!server) return false;
    const candidates = fleet.all.filter(
      (node) =>
        server.protocol?.roster?.isAdmitted(node.nodeId) &&
        !this.has(node.nodeId) &&
        this.#canDoWithout(server, node),
    );
    const victim = candidates[randomInteger(rng, candidates.length)];
    if (!victim) return false;
    note(`${server.number} revokes ${victim.number}`);
    this.#revokedAt.set(victim.nodeId, now());
    this.repeat();
    return true;
  }

  /**
   * Revoking a server removes a voter, so a majority of the remaining servers must be reachable, as in
   * bootstrap's `planRevocation`.
   */
  #canDoWithout(server: SimulatedNode, victim: SimulatedNode): boolean {
    const { serversOf, reachableVoters } = this.#host;
    const isOther = (node: SimulatedNode): boolean => node !== victim;
    const [staying, living] = [serversOf(server), reachableVoters(server)].map(
      (all) => all.filter(isOther).length,
    );
    return (living ?? 0) * 2 > (staying ?? 0);
  }

  /**
   * Makes each server with API access sign the revocations that it does not know yet. Call it periodically.
   */
  repeat(): void {
    if (this.#revokedAt.size === 0) return;
    const { fleet, canDecide } = this.#host;
    for (const node of fleet.all) if (node.isUp && canDecide(node)) this.#sign(node);
  }

  #sign(server: SimulatedNode): void {
    for (const [nodeId, revokedAt] of this.#revokedAt)
      if (server.protocol?.roster?.isRevoked(nodeId) === false)
        this.#host.runner.step(server, { kind: "revoke", nodeId, revokedAt: Math.round(revokedAt) });
  }

  has(nodeId: NodeId): boolean {
    return this.#revokedAt.has(nodeId);
  }

  /** Whether the deadline has passed by which all members must have dropped the revoked node. */
  isOut(nodeId: NodeId): boolean {
    const revokedAt = this.#revokedAt.get(nodeId);
    if (revokedAt === undefined) return false;
    const { now, disturbedUntil } = this.#host;
    return now() >= Math.max(revokedAt + REVOKED_WITHIN_MS, disturbedUntil() + AGREED_WITHIN_MS);
  }

  /**
   * Describes a revoked node that can still decrypt a member's messages after the deadline for a key
   * rotation.
   */
  findRevokedReader(): string | undefined {
    const { fleet } = this.#host;
    for (const nodeId of this.#revokedAt.keys()) {
      if (!this.isOut(nodeId)) continue;
      const { held } = this.#ringOf(nodeId);
      const read = fleet.all.find(
        (node) =>
          node.isUp &&
          node.clusterId !== undefined &&
          node.clusterId === fleet.find(nodeId).homeId &&
          !this.has(node.nodeId) &&
          held.has(this.#ringOf(node.nodeId).sealing),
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

  /** Records the ring keys that a node reports. The first node to hold a key is its creator. */
  noteRing({ nodeId, number, protocol }: SimulatedNode, { held, sealing }: RingKeyStatus): void {
    const ring = this.#ringOf(nodeId);
    ring.held.add(held);
    ring.sealing = sealing;
    const known = [...this.#revokedAt.keys()].filter((revoked) => protocol?.roster?.revocationOf(revoked));
    const shutOut = this.#shutOut.get(held) ?? new Set(known);
    this.#shutOut.set(held, shutOut);
    if (shutOut.has(nodeId))
      throw new InvariantViolation(
        `${number}, which was revoked, holds ring key ${held}, created to exclude it`,
      );
  }
}
