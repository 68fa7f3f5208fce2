import { nodeName } from "@cluster-os/identity";
import type { ServerAddress } from "@cluster-os/kubernetes";
import { meshAddress } from "@cluster-os/mesh";
import type { PlacedMember, View } from "../view.ts";

type Description = PlacedMember["member"]["description"];

/**
 * Returns the backends for this node's API load balancer: all elected servers, dead or alive, except those that report that their
 * API server is not set up yet. The balancer's health checks detect failures faster than gossip, so a dead backend costs nothing.
 *
 * Once the cluster is established, the list is derived from signed records on disk. It therefore stays the same on a node that
 * boots alone, or whose bootstrap has just restarted and knows no peers. It also stays the same on the other nodes when a
 * server's bootstrap restarts and initially reports "waiting".
 */
export function balancedServers(
  view: Pick<View, "addressPlan" | "epoch" | "members" | "roster" | "servers">,
): readonly ServerAddress[] {
  const { addressPlan, servers, epoch } = view;
  if (!addressPlan) return [];
  const isListed = epoch.isEstablished ? isExpected : hasStarted;
  const descriptions = new Map(
    view.members().map(({ member: { nodeId, description } }) => [nodeId, description]),
  );
  return view
    .roster()
    .filter(({ nodeId }) => servers.includes(nodeId) && isListed(descriptions.get(nodeId)))
    .map(({ nodeId, index }) => ({ nodeName: nodeName(nodeId), address: meshAddress(addressPlan, index) }));
}

/** While the cluster is being bootstrapped, most elected servers have no API server yet. */
function hasStarted(description: Description): boolean {
  const state = description?.kubernetes.state;
  return description?.roles.includes("server") === true && (state === "starting" || state === "ready");
}

/** An elected worker reports the worker role until it has joined as a server. */
function isExpected(description: Description): boolean {
  return !(description?.roles.includes("worker") === true || description?.kubernetes.state === "joining");
}
