import { EventRecorder, type KubeClient } from "@cluster-os/kube";
import type { Clock, Logger, Rng } from "@cluster-os/std";
import { CLUSTER_NODES } from "./kube.ts";
import type { MergerWords } from "./merge/events.ts";

export interface NodeEventsOptions {
  readonly kube: KubeClient;
  /** The server that acts. */
  readonly instance: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** What the servers' bootstrap does to nodes. */
export type NodeAct =
  | { readonly kind: "admitted"; readonly index: number }
  /** Its Kubernetes Node was taken away, after it had said goodbye. */
  | { readonly kind: "left" }
  | { readonly kind: "revoked" }
  /** Its spec asks for it, and it must not be now. */
  | { readonly kind: "not-revoked"; readonly reason: string }
  /** How the cluster stands to others, told of the server that leads. */
  | { readonly kind: "merger"; readonly words: MergerWords }
  /** Autopilot changed what it does for the control plane. */
  | {
      readonly kind: "role";
      readonly type: "Normal" | "Warning";
      readonly reason: string;
      readonly note: string;
    };

/** Tells people what the servers did to a node, as events on its ClusterNode (`kubectl describe clusternode`). */
export class NodeEvents {
  readonly #kube: KubeClient;
  readonly #recorder: EventRecorder;

  constructor({ kube, instance, clock, rng, logger }: NodeEventsOptions) {
    this.#kube = kube;
    const controller = "cluster-os.dev/bootstrap";
    this.#recorder = new EventRecorder({ client: kube, controller, instance, clock, rng, logger });
  }

  /** Never fails for want of an event: a node without an object has none. */
  async tell(name: string, act: NodeAct): Promise<void> {
    const node = await this.#kube.find(CLUSTER_NODES, { name });
    if (node) this.#recorder.record(node, describeAct(name, act));
  }
}

export function describeAct(name: string, act: NodeAct) {
  switch (act.kind) {
    case "admitted":
      return {
        type: "Normal",
        reason: "NodeAdmitted",
        action: "Admit",
        note: `${name} was admitted with index ${act.index}, which determines its addresses`,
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
        note: `${name} was not revoked: ${act.reason}`,
      } as const;
    case "merger":
      return {
        type: act.words.isWarning === true ? "Warning" : "Normal",
        reason: act.words.reason,
        action: "Merge",
        note: act.words.message,
      } as const;
    case "role":
      return {
        type: act.type,
        reason: act.reason,
        action: "ChangeRole",
        note: `${name} ${act.note}`,
      } as const;
    default:
      return act satisfies never;
  }
}
