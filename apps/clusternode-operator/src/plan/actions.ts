import type { Condition } from "@cluster-os/api";
import type { NodePatch } from "./node-patch.ts";

/** The content of an Event, as shown by `kubectl describe` and `kubectl events`. */
export interface EventText {
  readonly type: "Normal" | "Warning";
  /** The machine-readable reason. */
  readonly reason: string;
  readonly note: string;
}

/** An idempotent action for one node. Its events are recorded after it has succeeded. */
export type NodeAction =
  /** Makes a deletion of the ClusterNode wait until the operator has cleaned up. */
  | { readonly kind: "add-finalizer" }
  | { readonly kind: "patch-node"; readonly patch: NodePatch; readonly events: readonly EventText[] }
  /** Contains all conditions that the operator owns, because an apply removes those that it omits. */
  | {
      readonly kind: "set-conditions";
      readonly conditions: readonly Condition[];
      readonly events: readonly EventText[];
    }
  /** Deletes the RBAC objects and the Lease of the node's node-agent. */
  | { readonly kind: "revoke-access"; readonly events: readonly EventText[] }
  /** Deletes the Kubernetes Node, and with it the node's pods. */
  | { readonly kind: "delete-node"; readonly events: readonly EventText[] }
  /** Quarantines the node's index by labeling its ConfigMap, so that its addresses are not reassigned for now. */
  | { readonly kind: "rest-index"; readonly events: readonly EventText[] }
  /** Lets the deletion of the ClusterNode complete after the cleanup. */
  | { readonly kind: "remove-finalizer"; readonly events: readonly EventText[] };
