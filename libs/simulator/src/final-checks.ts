import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { Focus } from "./faults.ts";
import type { Fleet } from "./fleet.ts";
import type { SimulatedNode } from "./simulated-node.ts";
import type { Views } from "./views.ts";

export interface FinalCheckHost {
  readonly fleet: Fleet;
  readonly views: Views;
  readonly focus: Focus;
  readonly revoked: ReadonlySet<NodeId>;
}

/**
 * Returns why the cluster is not yet complete, or undefined if it is. Permanently failed and revoked nodes
 * are ignored.
 */
export function findIncomplete(host: FinalCheckHost): string | undefined {
  const nodes = remaining(host);
  for (const { number, protocol } of nodes) {
    if (!protocol) return `${number} is down`;
    if (protocol.roster === undefined) return `${number} is not a member: ${protocol.status.stage}`;
  }
  if (host.focus === "genesis") return undefined;
  const disagreement = findDisagreement(host);
  if (disagreement !== undefined) return disagreement;
  for (const node of nodes) if (!node.isEstablished) return `${node.number} knows of no established epoch`;
  return undefined;
}

/** Describes a member that does not see all its peers as alive, or that sees a removed node as alive. */
export function findDisagreement(host: FinalCheckHost): string | undefined {
  const nodes = remaining(host).filter(({ clusterId }) => clusterId !== undefined);
  const sizes = new Map<string, number>();
  for (const { clusterId = "" } of nodes) sizes.set(clusterId, (sizes.get(clusterId) ?? 0) + 1);
  const wrong = nodes.find((node) => aliveOn(node, host).size !== (sizes.get(node.clusterId ?? "") ?? 0) - 1);
  if (!wrong) return undefined;
  const alive = aliveOn(wrong, host);
  const ghost = [...alive].find((nodeId) => !nodes.some((node) => node.nodeId === nodeId));
  if (ghost) return `${wrong.number} considers ${host.fleet.find(ghost).number} alive, which is gone`;
  const unseen = nodes.find(
    (other) => other !== wrong && other.clusterId === wrong.clusterId && !alive.has(other.nodeId),
  );
  return `${wrong.number} does not see ${unseen?.number ?? "all"} alive`;
}

/**
 * No event is emitted when a revoked node disappears, so after a revocation this queries the protocol
 * directly.
 */
function aliveOn(node: SimulatedNode, { views, revoked }: FinalCheckHost): ReadonlySet<NodeId> {
  return revoked.size === 0 ? views.alive(node) : membersAlive(node);
}

function membersAlive({ nodeId: self, protocol }: SimulatedNode): ReadonlySet<NodeId> {
  const members = protocol?.members() ?? [];
  return new Set(
    members.filter(({ nodeId, status }) => status === "alive" && nodeId !== self).map(({ nodeId }) => nodeId),
  );
}

/** Describes a revoked node that is still a member somewhere after its deadline. */
export function findRevokedMember(
  { fleet, revoked }: FinalCheckHost,
  isOut: (nodeId: NodeId) => boolean,
): string | undefined {
  if (revoked.size === 0) return undefined;
  for (const node of fleet.all) {
    if (!node.isUp || revoked.has(node.nodeId)) continue;
    const late = [...membersAlive(node)].find(isOut);
    if (late !== undefined)
      return `${fleet.find(late).number}, which was revoked, is still a member on ${node.number}`;
  }
  return undefined;
}

/** Checks that the views built from events match the protocols' own member lists. Runs once, at the end. */
export function findViewMismatch({ fleet, views, revoked }: FinalCheckHost): string | undefined {
  if (revoked.size > 0) return undefined;
  const mismatched = fleet.all.find(
    (node) => node.isUp && membersAlive(node).size !== views.alive(node).size,
  );
  return mismatched && `${mismatched.number} has other members alive than its events reported`;
}

/** Returns the nodes that are neither permanently failed nor revoked. */
function remaining({ fleet, revoked }: FinalCheckHost): readonly SimulatedNode[] {
  return fleet.all.filter(({ isLost, nodeId }) => !isLost && !revoked.has(nodeId));
}

/**
 * How long the cluster may take to become complete after the last fault. A node that sees no peers waits a
 * minute before it bootstraps alone. Kubernetes may need another minute: 10 s to give up on a failed
 * initializer, 15 s for the next one to initialize, twice 8 s for the others to join it, and 15 s between two
 * join requests of the last node.
 */
export const HEALTHY_WITHIN_MS: Instant = 120_000;

/**
 * Returns how long all nodes may take to detect a failure. A probe reaches the node after a second on
 * average, the suspicion lasts at most 4 × 2.5 s × log10(nodes), and then gossip must spread. A node may also
 * be declared failed this long after a fault, by a peer that probed it then and waits eight times as long as
 * usual.
 */
export function deathKnownWithinMs(nodeCount: number): number {
  return 10_000 + 10_000 * Math.max(1, Math.log10(nodeCount));
}
