/** What the components of storage-agent share. The functions of the context read from memory and never block. */
import type { StorageNodeSpec, StorageNodeStatus } from "@cluster-os/api";
import type { Trigger } from "@cluster-os/reconcile";
import type { Clock, Logger, Timeouts } from "@cluster-os/std";
import type { Probe } from "./host.ts";

export interface MountView {
  /** The state of the mount at /srv/cluster-os. Only "Mounted" means that it responded to its last probe. */
  readonly state: StorageNodeStatus["mount"]["state"];
  /** Changes with each new mount, and survives a restart of the agent. Absent while nothing is mounted. */
  readonly id?: string | undefined;
}

export interface StorageContext {
  /** Undefined until the node has received its desired state. */
  nodeName(): string | undefined;
  desired(): StorageNodeSpec | undefined;
  mount(): MountView;
  /** A root-only mount of the file system's root that may set quotas. Only Ceph's quorum leader has one. */
  adminRoot(): string | undefined;
  /** Fires when the result of one of the functions above changes. */
  readonly changed: Trigger;
  /** Unscaled until the node has its desired state and its mesh address. */
  timeouts(): Timeouts;
  readonly probe: Probe;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A component of the agent that runs in a loop of its own. */
export interface StorageComponent<Status> {
  readonly triggers: readonly Trigger[];
  /** Resolves to the longest pause before the next pass. An error is logged, and the pass is retried. */
  reconcile(signal: AbortSignal): Promise<number>;
  status(): Status | undefined;
  /** Releases bind mounts before /srv/cluster-os is detached. It may be called during a pass. */
  beforeUnmount?(): Promise<void>;
}
