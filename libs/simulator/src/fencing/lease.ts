import type { ReplicaId } from "@cluster-os/replication";

/** The Lease as stored in the Kubernetes API. */
export interface Lease {
  readonly version: number;
  readonly epoch: number;
  /** Undefined after a release. */
  readonly holder: ReplicaId | undefined;
  readonly isReleaseWanted: boolean;
}

/** Stores the Lease with optimistic concurrency: each write names the version that it is based on. */
export class LeaseObject {
  #lease: Lease;

  constructor(holder: ReplicaId) {
    this.#lease = { version: 1, epoch: 1, holder, isReleaseWanted: false };
  }

  get lease(): Lease {
    return this.#lease;
  }

  /** Returns false if another write came first. */
  write(seen: Lease, changes: Partial<Lease>): boolean {
    if (seen.version !== this.#lease.version) return false;
    this.#lease = { ...seen, ...changes, version: seen.version + 1 };
    return true;
  }
}
