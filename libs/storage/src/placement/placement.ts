import type { SharedFilesystemSpec, StorageRecovery } from "@cluster-os/api";
import type { Instant } from "@cluster-os/std";
import type { StorageNode } from "./node.ts";
import type { PlacementState } from "./state.ts";
import type { Timers } from "./timers.ts";

export interface PlacementInput {
  readonly spec: SharedFilesystemSpec;
  /** An administrator allows a new file system although an unreachable node may hold an earlier one. */
  readonly skipsWait: boolean;
  /** The recovery that an administrator has accepted, as NODE/ID. */
  readonly acceptedTakeover?: string | undefined;
  readonly state: PlacementState | undefined;
  /** Every admitted node that is not revoked. */
  readonly nodes: readonly StorageNode[];
  readonly revoked: ReadonlySet<string>;
  /** Nodes whose deletion was observed. A node that is only missing may be newer than a restored snapshot. */
  readonly deleted: ReadonlySet<string>;
  /** The responses of the nodes in the last placement's `recoverFrom`. */
  readonly recoveries: ReadonlyMap<string, StorageRecovery>;
  readonly timers: Timers;
  readonly now: Instant;
  readonly wallTime: number;
  /** The timeout scale. */
  readonly patience: number;
}

export interface PlacementEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly note: string;
}

/** Why the file system is not being created or managed. */
export interface PlacementWait {
  readonly reason: "WaitingForNodes" | "NoStorageNode" | "Recovering";
  readonly message: string;
}

export interface Decision {
  /** The same object as the input's if nothing changed. */
  readonly state: PlacementState | undefined;
  /** Nodes to query for the keys and the membership that they have stored. */
  readonly recoverFrom?: readonly string[];
  readonly wait?: PlacementWait;
  readonly events?: readonly PlacementEvent[];
}

export interface Placement extends Decision {
  readonly timers: Timers;
}

/** A few names for a message. */
export function listNames(items: readonly { readonly name: string }[]): string {
  const shown = items.slice(0, 5).map(({ name }) => name);
  return shown.join(", ") + (items.length > shown.length ? ` and ${items.length - shown.length} more` : "");
}
