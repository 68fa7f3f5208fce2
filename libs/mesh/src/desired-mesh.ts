import { compareBytes, equalBytes } from "@cluster-os/std";
import { meshAddress, podNetwork, type AddressPlan } from "./address-plan.ts";
import { parseEndpoint } from "./endpoint.ts";

/** The data of another member that the mesh needs. */
export interface MeshMember {
  readonly index: number;
  /** Raw 32-byte X25519 public key, from the member's own signed record. */
  readonly wireguardKey: Uint8Array;
  /** The key that it has announced for its next rotation. */
  readonly nextKey?: Uint8Array;
  /** The address of its WireGuard socket, if known. Without one, the peer must initiate the handshake. */
  readonly endpoint?: string;
}

export interface DesiredPeer {
  readonly publicKey: Uint8Array;
  readonly endpoint?: string;
  readonly allowedIps: readonly string[];
  /** Absent for an announced key, which carries no traffic yet. */
  readonly persistentKeepaliveS?: number;
}

/** The desired state of the WireGuard device. */
export interface DesiredMesh {
  readonly privateKey: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly listenPort: number;
  /** Sorted by public key, with announced keys last. Keys and allowed IPs are unique. */
  readonly peers: readonly DesiredPeer[];
  /**
   * The addresses of nodes whose keys are not known yet. A peer that has only such addresses is left unchanged. This preserves
   * connections after a restart, when the device still has peers that gossip has not rediscovered.
   */
  readonly unheard: readonly string[];
}

export interface DesiredMeshInput {
  readonly addressPlan: AddressPlan;
  readonly selfIndex: number;
  readonly peers: readonly MeshMember[];
  /** The indexes of admitted nodes from which this process has received no gossip since it started. */
  readonly unheard: readonly number[];
  readonly privateKey: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly listenPort: number;
}

/** Keeps NAT mappings and switch tables from expiring. wg(8) recommends 25 s. */
const KEEPALIVE_S = 25;

/**
 * Computes the desired device state. Each other member becomes a peer whose AllowedIPs are exactly its mesh address and its pod
 * network. Both derive from the index in its admission record, so no member can claim another's addresses.
 *
 * Members report their own keys and endpoints, and a device rejects a whole change for one invalid value. A member with an
 * invalid key, or with this node's key, is therefore omitted, and an invalid endpoint is treated as unknown.
 */
export function desiredMesh(input: DesiredMeshInput): DesiredMesh {
  const { addressPlan, selfIndex, privateKey, publicKey, listenPort } = input;
  const others = input.peers.filter(
    ({ index, wireguardKey }) =>
      index !== selfIndex && wireguardKey.length === 32 && !equalBytes(wireguardKey, publicKey),
  );
  const peers = [...new Map(others.map((peer) => [peer.index, peer])).values()]
    // If two members have the same key, as after cloning a disk, only the one with the lower index becomes a peer.
    .sort((left, right) => compareBytes(left.wireguardKey, right.wireguardKey) || left.index - right.index)
    .filter(
      (peer, at, all) => at === 0 || !equalBytes((all[at - 1] as MeshMember).wireguardKey, peer.wireguardKey),
    )
    .map((peer) => desiredPeer(addressPlan, peer));
  const used = [publicKey, ...peers.map((peer) => peer.publicKey)];
  const announced = others.flatMap((peer) => announcedPeer(peer, used));
  const unheard = input.unheard.flatMap((index) => allowedIpsOf(addressPlan, index));
  return { privateKey, publicKey, listenPort, peers: [...peers, ...announced], unheard };
}

function desiredPeer(addressPlan: AddressPlan, { index, wireguardKey, endpoint }: MeshMember): DesiredPeer {
  const known = endpoint === undefined ? undefined : parseEndpoint(endpoint);
  return {
    publicKey: wireguardKey,
    ...(known !== undefined && { endpoint: known }),
    allowedIps: allowedIpsOf(addressPlan, index),
    persistentKeepaliveS: KEEPALIVE_S,
  };
}

/**
 * Returns a peer without allowed IPs for a member's announced key, so that handshakes with that key already succeed. It ignores
 * a key that is in use, so that a member cannot displace another by announcing its key.
 */
function announcedPeer({ nextKey, endpoint }: MeshMember, used: Uint8Array[]): readonly DesiredPeer[] {
  if (nextKey?.length !== 32 || used.some((key) => equalBytes(key, nextKey))) return [];
  used.push(nextKey);
  const known = endpoint === undefined ? undefined : parseEndpoint(endpoint);
  return [{ publicKey: nextKey, ...(known !== undefined && { endpoint: known }), allowedIps: [] }];
}

function allowedIpsOf(addressPlan: AddressPlan, index: number): readonly string[] {
  return [`${meshAddress(addressPlan, index)}/32`, podNetwork(addressPlan, index)];
}
