import type { NodeId } from "@cluster-os/identity";
import type { Rng } from "@cluster-os/std";

/** A node's Kubernetes state on disk: its bootstrap epoch, and whether the node is a voter. */
interface Installation {
  readonly epoch: number;
  readonly isVoter: boolean;
}

export interface KubernetesHost {
  readonly rng: Rng;
  /** Whether a node wipes its state from a bootstrap epoch other than the current one. */
  readonly wipesStale: boolean;
  /** Runs the callback after `ms`, unless the node has gone down by then. */
  readonly after: (node: number, ms: number, action: () => void) => void;
  readonly numberOf: (nodeId: NodeId) => number;
  /** Whether both nodes are up and reach each other over the mesh. */
  readonly isConnected: (one: number, other: number) => boolean;
  readonly joined: (node: number, epoch: number) => void;
}

const INIT_MS = [4_000, 15_000] as const;
const JOIN_MS = [3_000, 8_000] as const;
const RETRY_MS = 1_000;

/**
 * Models Kubernetes as formation sees it. Initialization takes time, a join needs a voter of the same
 * bootstrap epoch at both its start and its end, and completed work is durable. It follows formation's epochs
 * as apps/bootstrap does.
 */
export class SimulatedKubernetes {
  readonly #host: KubernetesHost;
  readonly #installed = new Map<number, Installation>();
  /** Counts each node's tasks, so that a new task cancels the previous one. */
  readonly #tasks = new Map<number, number>();

  constructor(host: KubernetesHost) {
    this.#host = host;
  }

  isVoter(node: number, epoch: number): boolean {
    const installed = this.#installed.get(node);
    return installed?.epoch === epoch && installed.isVoter;
  }

  /** Whether the node has state from another bootstrap epoch. */
  isStale(node: number, epoch: number): boolean {
    const installed = this.#installed.get(node);
    return installed !== undefined && installed.epoch !== epoch;
  }

  /**
   * Makes the node initialize or join `epoch`. `initialiser` is undefined if the epoch is already
   * established.
   */
  follow(node: number, epoch: number, initialiser: NodeId | undefined): void {
    const task = (this.#tasks.get(node) ?? 0) + 1;
    this.#tasks.set(node, task);
    if (this.isStale(node, epoch)) {
      // The mutant that does not wipe keeps its stale state.
      if (!this.#host.wipesStale && this.#installed.get(node)?.isVoter) return;
      this.#installed.delete(node);
    }
    if (this.isVoter(node, epoch)) return this.#host.joined(node, epoch);
    const isCurrent = (): boolean => this.#tasks.get(node) === task;
    const first = initialiser && this.#host.numberOf(initialiser);
    if (first === node) this.#initialize(node, epoch, isCurrent);
    else this.#join(node, epoch, first, isCurrent);
  }

  /** Handles a crash. Incomplete work is discarded. */
  drop(node: number): void {
    this.#tasks.set(node, (this.#tasks.get(node) ?? 0) + 1);
    if (!this.#installed.get(node)?.isVoter) this.#installed.delete(node);
  }

  #initialize(node: number, epoch: number, isCurrent: () => boolean): void {
    this.#host.after(node, this.#between(INIT_MS), () => {
      if (isCurrent()) this.#finish(node, epoch);
    });
  }

  #join(node: number, epoch: number, first: number | undefined, isCurrent: () => boolean): void {
    const again = (): void => {
      if (isCurrent()) this.#join(node, epoch, first, isCurrent);
    };
    const helper = this.#helper(node, epoch, first);
    if (helper === undefined) return this.#host.after(node, RETRY_MS, again);
    this.#host.after(node, this.#between(JOIN_MS), () => {
      if (!isCurrent()) return;
      if (this.isVoter(helper, epoch) && this.#host.isConnected(node, helper)) this.#finish(node, epoch);
      else this.#host.after(node, RETRY_MS, again);
    });
  }

  /** Returns a reachable voter of the epoch. */
  #helper(node: number, epoch: number, first: number | undefined): number | undefined {
    const voters = first === undefined ? [...this.#installed.keys()] : [first];
    return voters.find((voter) => this.isVoter(voter, epoch) && this.#host.isConnected(node, voter));
  }

  #finish(node: number, epoch: number): void {
    this.#installed.set(node, { epoch, isVoter: true });
    this.#host.joined(node, epoch);
  }

  #between([shortest, longest]: readonly [number, number]): number {
    return shortest + (longest - shortest) * this.#host.rng.fraction();
  }
}
