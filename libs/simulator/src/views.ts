import type { NodeId } from "@cluster-os/identity";
import type { Member } from "@cluster-os/membership";
import { InvariantViolation } from "./invariants.ts";
import type { Revocations } from "./revocations.ts";
import type { SimulatedNode } from "./simulated-node.ts";

interface View {
  /** The node's start count when this view was created. */
  readonly starts: number;
  readonly alive: Set<NodeId>;
  readonly incarnations: Map<NodeId, number>;
}

export interface ViewsHost {
  /** Whether a recent fault could explain a node being declared failed now. */
  readonly isDisturbed: () => boolean;
  readonly find: (nodeId: NodeId) => SimulatedNode;
  readonly revocations: () => Pick<Revocations, "has" | "isOut">;
}

/** Tracks each node's view of the others, and throws an InvariantViolation on a forbidden change. */
export class Views {
  readonly #host: ViewsHost;
  readonly #views = new Map<number, View>();
  readonly #suspectedBy = new Map<NodeId, Set<number>>();

  constructor(host: ViewsHost) {
    this.#host = host;
  }

  note(observer: SimulatedNode, { nodeId, status, incarnation }: Member): void {
    const view = this.#of(observer);
    const { number: subject, isUp } = this.#host.find(nodeId);
    const known = view.incarnations.get(nodeId) ?? -1;
    if (incarnation < known)
      throw new InvariantViolation(
        `incarnation of ${subject} goes back from ${known} to ${incarnation} on ${observer.number}`,
      );
    view.incarnations.set(nodeId, incarnation);
    const revocations = this.#host.revocations();
    const isOfRevoked = [observer.nodeId, nodeId].some((one) => revocations.has(one));
    if (status === "failed" && isUp && !isOfRevoked && !this.#host.isDisturbed())
      throw new InvariantViolation(
        `${observer.number} declares ${subject} failed although no fault was injected`,
      );
    if (status === "alive" && !revocations.has(observer.nodeId) && revocations.isOut(nodeId))
      throw new InvariantViolation(`${subject}, which was revoked, is a member on ${observer.number}`);
    if (status === "suspect") this.#suspectedBy.get(nodeId)?.add(observer.number);
    if (status === "alive") view.alive.add(nodeId);
    else view.alive.delete(nodeId);
  }

  /** Starts recording which members suspect the node. */
  watchDeath(nodeId: NodeId): void {
    this.#suspectedBy.set(nodeId, new Set());
  }

  /**
   * Checks that all `others` know that the node is dead, and that at least half suspected it first. A
   * suspicion must spread, or it could never be refuted.
   */
  requireDeathKnown(victim: SimulatedNode, others: readonly SimulatedNode[]): void {
    const late = others.find((other) => this.alive(other).has(victim.nodeId));
    if (late)
      throw new InvariantViolation(`${late.number} does not know in time that ${victim.number} is dead`);
    const suspectedBy = this.#suspectedBy.get(victim.nodeId)?.size ?? 0;
    if (suspectedBy * 2 < others.length)
      throw new InvariantViolation(
        `only ${suspectedBy} of ${others.length} suspected ${victim.number} before they declared it failed`,
      );
  }

  /** Returns the other members that the node sees as alive. A restart clears the view. */
  alive(observer: SimulatedNode): ReadonlySet<NodeId> {
    return this.#of(observer).alive;
  }

  #of(observer: SimulatedNode): View {
    const known = this.#views.get(observer.number);
    if (known?.starts === observer.starts) return known;
    const view: View = { starts: observer.starts, alive: new Set(), incarnations: new Map() };
    this.#views.set(observer.number, view);
    return view;
  }
}
