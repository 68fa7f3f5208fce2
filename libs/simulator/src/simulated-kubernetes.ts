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
  readonly after: (machine: number, ms: number, action: () => void) => void;
  readonly numberOf: (nodeId: NodeId) => number;
  /** Whether both nodes are up and reach each other over the mesh. */
  readonly isConnected: (one: number, other: number) => boolean;
  readonly joined: (machine: number, epoch: number) => void;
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

  isVoter(machine: number, epoch: number): boolean {
    const installed = this.#installed.get(machine);
    return installed?.epoch === epoch && installed.isVoter;
  }

  /** Whether the node has state from another bootstrap epoch. */
  isStale(machine: number, epoch: number): boolean {
    const installed = this.#installed.get(machine);
    return installed !== undefined && installed.epoch !== epoch;
  }

  /**
   * Makes the node initialize or join `epoch`. `initialiser` is undefined if the epoch is already
   * established.
   */
  follow(machine: number, epoch: number, initialiser: NodeId | undefined): void {
    const task = (this.#tasks.get(machine) ?? 0) + 1;
    this.#tasks.set(machine, task);
    if (this.isStale(machine, epoch)) {
      // The mutant that does not wipe keeps its stale state.
      if (!this.#host.wipesStale && this.#installed.get(machine)?.isVoter) return;
      this.#installed.delete(machine);
    }
    if (this.isVoter(machine, epoch)) return this.#host.joined(machine, epoch);
    const isCurrent = (): boolean => this.#tasks.get(machine) === task;
    const first = initialiser && this.#host.numberOf(initialiser);
    if (first === machine) this.#initialize(machine, epoch, isCurrent);
    else this.#join(machine, epoch, first, isCurrent);
  }

  /** Handles a crash. Incomplete work is discarded. */
  drop(machine: number): void {
    this.#tasks.set(machine, (this.#tasks.get(machine) ?? 0) + 1);
    if (!this.#installed.get(machine)?.isVoter) this.#installed.delete(machine);
  }

  #initialize(machine: number, epoch: number, isCurrent: () => boolean): void {
    this.#host.after(machine, this.#between(INIT_MS), () => {
      if (isCurrent()) this.#finish(machine, epoch);
    });
  }

  #join(machine: number, epoch: number, first: number | undefined, isCurrent: () => boolean): void {
    const again = (): void => {
      if (isCurrent()) this.#join(machine, epoch, first, isCurrent);
    };
    const helper = this.#helper(machine, epoch, first);
    if (helper === undefined) return this.#host.after(machine, RETRY_MS, again);
    this.#host.after(machine, this.#between(JOIN_MS), () => {
      if (!isCurrent()) return;
      if (this.isVoter(helper, epoch) && this.#host.isConnected(machine, helper))
        this.#finish(machine, epoch);
      else this.#host.after(machine, RETRY_MS, again);
    });
  }

  /** Returns a reachable voter of the epoch. */
  #helper(machine: number, epoch: number, first: number | undefined): number | undefined {
    const voters = first === undefined ? [...this.#installed.keys()] : [first];
    return voters.find((voter) => this.isVoter(voter, epoch) && this.#host.isConnected(machine, voter));
  }

  #finish(machine: number, epoch: number): void {
    this.#installed.set(machine, { epoch, isVoter: true });
    this.#host.joined(machine, epoch);
  }

  #between([shortest, longest]: readonly [number, number]): number {
    return shortest + (longest - shortest) * this.#host.rng.fraction();
  }
}
