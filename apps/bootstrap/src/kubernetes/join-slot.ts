import { nodeName, type NodeId } from "@cluster-os/identity";
import { HeldLease, type KubeClient } from "@cluster-os/kube";
import type { Clock } from "@cluster-os/std";
import { NAMESPACE } from "@cluster-os/api";

/** Longer than any join takes. The lock of a node that dies during its join expires after this time. */
export const SLOT_SECONDS = 180;

/**
 * The etcd change lock, which a node holds while it becomes a server: etcd allows one membership change at a time. The lock is a
 * Lease in the joining node's name, so it applies whichever server handles the request.
 */
export class JoinSlot {
  readonly #kube: KubeClient;
  readonly #clock: Clock;
  readonly #leases = new Map<NodeId, HeldLease>();

  constructor(kube: KubeClient, clock: Clock) {
    this.#kube = kube;
    this.#clock = clock;
  }

  /** Acquires or renews the lock for `joiner`. Returns whether it holds the lock. */
  async tryTake(joiner: NodeId): Promise<boolean> {
    return this.#leaseOf(joiner).tryHold(this.#clock.now(), this.#clock.wallTime());
  }

  /** Releases the lock after the joiner has finished or given up. Throws if the write fails. */
  async release(joiner: NodeId): Promise<void> {
    await this.#leaseOf(joiner).release();
    this.#leases.delete(joiner);
  }

  #leaseOf(joiner: NodeId): HeldLease {
    const known = this.#leases.get(joiner);
    if (known) return known;
    const lease = new HeldLease({
      kube: this.#kube,
      namespace: NAMESPACE,
      name: "control-plane-change",
      holder: nodeName(joiner),
      durationSeconds: SLOT_SECONDS,
    });
    this.#leases.set(joiner, lease);
    return lease;
  }
}
