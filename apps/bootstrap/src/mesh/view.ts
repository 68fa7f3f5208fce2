import type { NodeId } from "@cluster-os/identity";
import type { AddressPlan, MeshMember } from "@cluster-os/mesh";
import { isMeshKeyProven } from "./keys.ts";
import type { PathPeer } from "./path-selector.ts";
import type { View } from "../view.ts";

/** The inputs of this node's desired mesh configuration. */
export interface MeshView {
  /** Members that announce a WireGuard key without a valid proof of possession. They are not peers. */
  readonly unproven: readonly NodeId[];
  readonly addressPlan: AddressPlan;
  readonly selfIndex: number;
  readonly peers: readonly MeshMember[];
  /** Indexes of admitted nodes from which no description has been received yet. */
  readonly unheard: readonly number[];
}

/** Returns undefined until this node is a member. A node that has left is not a peer; a failed one is, because it may return. */
export function meshView(
  view: Pick<View, "addressPlan" | "selfIndex" | "roster" | "members">,
  self: NodeId,
): MeshView | undefined {
  const { addressPlan, selfIndex } = view;
  if (!addressPlan || selfIndex === undefined) return undefined;
  const others = view.members().filter(({ member }) => member.nodeId !== self);
  const described = new Set(others.filter(({ member }) => member.description).map(({ index }) => index));
  const unproven: NodeId[] = [];
  const peers = others.flatMap(({ member, index }) => {
    const { description, address, status } = member;
    if (!description || status === "left") return [];
    const endpoint = endpointOf(address, description.wireguardPort);
    const { wireguardKey, nextWireguardKey, nextWireguardProof } = description;
    if (!isMeshKeyProven(wireguardKey, description.wireguardProof, member.nodeId)) {
      unproven.push(member.nodeId);
      return [];
    }
    const isNextProven =
      nextWireguardKey !== undefined && isMeshKeyProven(nextWireguardKey, nextWireguardProof, member.nodeId);
    return [
      {
        index,
        wireguardKey,
        ...(isNextProven && { nextKey: nextWireguardKey }),
        ...(endpoint !== undefined && { endpoint }),
      },
    ];
  });
  const unheard = view
    .roster()
    .filter(({ index }) => index !== selfIndex && !described.has(index))
    .map(({ index }) => index);
  return { addressPlan, selfIndex, peers, unheard, unproven };
}

/** The other members that are not known to be gone, with their mesh addresses. */
export function meshPeers(
  view: Pick<View, "members">,
  self: NodeId,
): readonly { readonly name: string; readonly address: string }[] {
  return view
    .members()
    .filter(
      ({ member }) => member.nodeId !== self && (member.status === "alive" || member.status === "suspect"),
    )
    .map(({ member, meshAddress }) => ({ name: member.name, address: meshAddress }));
}

/** The peers whose paths are watched. Failed ones are included, since a pulled cable may be the cause. */
export function pathPeers(view: Pick<View, "members">, self: NodeId): readonly PathPeer[] {
  return view.members().flatMap(({ member: { nodeId, name, status, address, description }, meshAddress }) => {
    if (nodeId === self || status === "left" || !description) return [];
    const { wireguardKey, wireguardProof, wireguardPort: port, links } = description;
    if (!isMeshKeyProven(wireguardKey, wireguardProof, nodeId)) return [];
    return [{ name, wireguardKey, meshAddress, port, endpoint: endpointOf(address, port), links }];
  });
}

/** Returns a member's WireGuard endpoint: the source host of its gossip, with its WireGuard port. */
function endpointOf(gossipAddress: string, wireguardPort: number): string | undefined {
  const host = /^(.+):[0-9]+$/.exec(gossipAddress)?.[1];
  return host === undefined ? undefined : `${host}:${wireguardPort}`;
}
