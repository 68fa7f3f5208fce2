import type { ClusterNodeStatus, MeshStatus } from "@cluster-os/api";

/**
 * WireGuard discards a session three minutes after its handshake (REJECT_AFTER_TIME, section 6.1 of its paper), and keepalives
 * renew it before then. An older handshake therefore means that the peer is unreachable.
 */
export const SESSION_MS = 180_000;

/** This node's connectivity to its peers. */
export interface MeshReach {
  /** The number of live members that it should reach. */
  readonly expected: number;
  /** The sorted names of the unreachable ones. */
  readonly unreachable: readonly string[];
}

/**
 * The mesh is full, so listing all peers would take a million entries for a thousand nodes. etcd and every cache of ClusterNodes
 * would hold hundreds of megabytes.
 */
const LISTED_PEERS = 64;

type MeshReport = NonNullable<ClusterNodeStatus["mesh"]>;

/**
 * The mesh as the ClusterNode shows it. Ages and byte counts stay in the local API, because each change would be a write to etcd.
 * An unreachable peer shows the time of its last handshake, which does not change.
 */
export function meshReport(mesh: MeshStatus, wallTimeMs: number): MeshReport {
  const peers = mesh.peers.map(({ name, address, lastHandshakeMs }) => {
    const connected = isFresh(lastHandshakeMs, wallTimeMs);
    const isKnown = !connected && lastHandshakeMs !== undefined;
    const lastHandshakeTime = isKnown ? toSeconds(lastHandshakeMs) : undefined;
    return { node: name, address, connected, ...(lastHandshakeTime !== undefined && { lastHandshakeTime }) };
  });
  // The disconnected peers matter most for troubleshooting.
  peers.sort((left, right) => {
    return Number(left.connected) - Number(right.connected) || (left.node < right.node ? -1 : 1);
  });
  return {
    interface: mesh.interface,
    implementation: mesh.implementation,
    peerCount: peers.length,
    peers: peers.slice(0, LISTED_PEERS),
  };
}

export function meshReach(mesh: MeshStatus, wallTimeMs: number): MeshReach {
  const live = mesh.peers.filter(({ isAlive }) => isAlive);
  const unreachable = live.filter(({ lastHandshakeMs }) => !isFresh(lastHandshakeMs, wallTimeMs));
  return { expected: live.length, unreachable: unreachable.map(({ name }) => name).sort() };
}

function isFresh(lastHandshakeMs: number | undefined, wallTimeMs: number): boolean {
  return lastHandshakeMs !== undefined && wallTimeMs - lastHandshakeMs < SESSION_MS;
}

function toSeconds(unixMs: number): string {
  return new Date(Math.floor(unixMs / 1000) * 1000).toISOString().replace(".000Z", "Z");
}
