import { EventRecorder, type KubeClient } from "@cluster-os/kube";
import type { Clock, Logger, Rng } from "@cluster-os/std";
import { CLUSTER_NODES } from "./kube.ts";
import type { MergeDescription } from "./merge/events.ts";

export interface NodeEventsOptions {
  readonly kube: KubeClient;
  /** The name of the reporting server. */
  readonly instance: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** An action of the servers' bootstrap that concerns a node. */
export type NodeEvent =
  | { readonly kind: "admitted"; readonly index: number }
  /** The node announced its departure, and its Kubernetes Node was deleted. */
  | { readonly kind: "left" }
  | { readonly kind: "revoked" }
  /** The node's spec requests a revocation, which was rejected. */
  | { readonly kind: "not-revoked"; readonly reason: string }
  /** The merge status with other clusters, recorded on the leader's node. */
  | { readonly kind: "merge"; readonly words: MergeDescription }
  /** Autopilot changed the node's control-plane role. */
  | {
      readonly kind: "role";
      readonly type: "Normal" | "Warning";
      readonly reason: string;
      readonly note: string;
    };

/** Records the servers' actions on a node as Events on its ClusterNode (`kubectl describe clusternode`). */
export class NodeEvents {
  readonly #kube: KubeClient;
  readonly #recorder: EventRecorder;

  constructor({ kube, instance, clock, rng, logger }: NodeEventsOptions) {
    this.#kube = kube;
    const controller = "cluster-os.dev/bootstrap";
    this.#recorder = new EventRecorder({ client: kube, controller, instance, clock, rng, logger });
  }

  /** Records an event. Does nothing if the node has no ClusterNode. */
  async emit(name: string, event: NodeEvent): Promise<void> {
    const node = await this.#kube.find(CLUSTER_NODES, { name });
    if (node) this.#recorder.record(node, describeNodeEvent(name, event));
  }
}

export function describeNodeEvent(name: string, event: NodeEvent) {
  switch (event.kind) {
    case "admitted":
      return {
        type: "Normal",
        reason: "NodeAdmitted",
        action: "Admit",
        note: `${name} was admitted with index ${event.index}, which determines its addresses`,
      } as const;
    case "left":
      return {
        type: "Normal",
        reason: "NodeLeft",
        action: "RemoveMember",
        note: `${name} has left the cluster; its pods are rescheduled, and it keeps its index`,
      } as const;
    case "revoked":
      return {
        type: "Warning",
        reason: "NodeRevoked",
        action: "Revoke",
        note: `${name} is revoked: it is removed from the mesh, and its objects are deleted. It cannot rejoin with this key`,
      } as const;
    case "not-revoked":
      return {
        type: "Warning",
        reason: "NotRevoked",
        action: "Revoke",
        note: `${name} was not revoked: ${event.reason}`,
      } as const;
    case "merge":
      return {
        type: event.words.isWarning === true ? "Warning" : "Normal",
        reason: event.words.reason,
        action: "Merge",
        note: event.words.message,
      } as const;
    case "role":
      return {
        type: event.type,
        reason: event.reason,
        action: "ChangeRole",
        note: `${name} ${event.note}`,
      } as const;
    default:
      return event satisfies never;
  }
}
