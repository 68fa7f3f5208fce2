import type { AutopilotAction } from "@cluster-os/election";
import { nodeName } from "@cluster-os/identity";
import type { NodeEvent } from "../node-events.ts";

/** A change that autopilot has made, to be reported as Events. */
export interface AutopilotChange {
  readonly action: AutopilotAction;
  readonly reason: string;
  /** The roles epoch after the change. */
  readonly epoch: number;
}

/** Returns one event for each node that the change affects. */
export function eventsOf({
  action,
  reason,
  epoch,
}: AutopilotChange): readonly { readonly node: string; readonly event: NodeEvent }[] {
  const eventFor = (node: string, type: "Normal" | "Warning", what: string, note: string) => ({
    node,
    event: { kind: "role", type, reason: what, note: `${note}: ${reason} (roles epoch ${epoch})` } as const,
  });
  switch (action.kind) {
    case "none":
      return [];
    case "promote":
      return [eventFor(nodeName(action.nodeId), "Normal", "ServerChosen", "will be promoted to a server")];
    case "replace":
      return [
        eventFor(nodeName(action.lost), "Warning", "ServerLost", "is no longer a server"),
        eventFor(nodeName(action.nodeId), "Normal", "ServerChosen", "will be promoted to a server"),
      ];
    case "drop":
      return [eventFor(nodeName(action.nodeId), "Warning", "ServerLost", "is no longer a server")];
    case "demote":
      return [eventFor(nodeName(action.nodeId), "Normal", "ServerRetired", "will be demoted to a worker")];
    case "withdraw":
      return [eventFor(nodeName(action.nodeId), "Warning", "ServerWithdrawn", "stays a worker")];
    case "bury":
      return [
        eventFor(nodeName(action.nodeId), "Warning", "ServerBuried", "was removed from etcd and Kubernetes"),
      ];
    default:
      return action satisfies never;
  }
}
