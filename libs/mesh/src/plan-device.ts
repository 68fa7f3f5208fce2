import { equalBytes, toHex } from "@cluster-os/std";
import type { DeviceChange, DeviceState, PeerChange, PeerState } from "./device.ts";
import { parseEndpoint } from "./endpoint.ts";
import type { DesiredMesh, DesiredPeer } from "./desired-mesh.ts";

/**
 * A session expires after this many milliseconds without a handshake: REJECT_AFTER_TIME in the WireGuard paper (section 6.1).
 * With keepalives on both sides, a live session rekeys every two minutes.
 */
const SESSION_MS = 180_000;

/**
 * Returns the minimal change that brings the device to the desired state, or undefined if none is needed. It does not mention
 * peers that already match, so they keep their sessions.
 *
 * The device also updates endpoints itself: WireGuard follows a peer's authenticated packets (roaming), and during a live
 * session it is more current than gossip. An endpoint that differs from the desired one is therefore overwritten only if:
 * - The peer has no live session, so the device has no better information. The endpoints then match until the peer's next
 *   packet. This rule is stateless, so it also works after a restart.
 * - The desired endpoint has changed since `previous`, the last state that this process applied. Without `previous`, a peer
 *   that has moved is found by its next packet, at the latest its next keepalive.
 *
 * `wallTime` (Unix milliseconds) is compared with the device's handshake times. After a clock step, a session counts as expired
 * until its next handshake.
 */
export function planDevice(
  observed: DeviceState,
  desired: DesiredMesh,
  wallTime: number,
  previous?: DesiredMesh,
): DeviceChange | undefined {
  const desiredPeers = byKey(desired.peers);
  const present = byKey(observed.peers);
  const before = byKey(previous?.peers ?? []);
  const unheard = new Set(desired.unheard);
  const mayBeUndiscovered = ({ allowedIps }: PeerState): boolean =>
    allowedIps.length > 0 && allowedIps.every((address) => unheard.has(address));
  const removals: PeerChange[] = [...present]
    .filter(([key, peer]) => !desiredPeers.has(key) && !mayBeUndiscovered(peer))
    .map(([, peer]) => ({ kind: "remove-peer", publicKey: peer.publicKey }));
  const settings = [...desiredPeers].flatMap(([key, peer]) => {
    const state = present.get(key);
    if (!state) return [{ kind: "set-peer" as const, ...peer }];
    const previousEndpoint = before.get(key)?.endpoint;
    const isMoved = previousEndpoint !== undefined && previousEndpoint !== peer.endpoint;
    return planPeer(state, peer, isMoved || !hasSession(state, wallTime));
  });
  // Removals come first, so that a member's new key can take over the allowed IPs of its old key.
  const peers = [...removals, ...settings];
  const isKeyCorrect = observed.publicKey !== undefined && equalBytes(observed.publicKey, desired.publicKey);
  const isPortCorrect = observed.listenPort === desired.listenPort;
  if (peers.length === 0 && isKeyCorrect && isPortCorrect) return undefined;
  return {
    ...(!isKeyCorrect && { privateKey: desired.privateKey }),
    ...(!isPortCorrect && { listenPort: desired.listenPort }),
    peers,
  };
}

function planPeer(present: PeerState, desired: DesiredPeer, mayMove: boolean): PeerChange[] {
  const { publicKey, endpoint, allowedIps, persistentKeepaliveS } = desired;
  const isAllowedCorrect = sameSet(present.allowedIps, allowedIps);
  const isKeepaliveCorrect = present.persistentKeepaliveS === persistentKeepaliveS;
  const isEndpointCorrect =
    endpoint === undefined ||
    (present.endpoint !== undefined && (!mayMove || sameEndpoint(present.endpoint, endpoint)));
  if (isAllowedCorrect && isKeepaliveCorrect && isEndpointCorrect) return [];
  return [
    {
      kind: "set-peer",
      publicKey,
      ...(!isAllowedCorrect && { allowedIps }),
      ...(!isKeepaliveCorrect && { persistentKeepaliveS: persistentKeepaliveS ?? 0 }),
      ...(!isEndpointCorrect && { endpoint }),
    },
  ];
}

function sameEndpoint(reported: string, desired: string): boolean {
  return reported === desired || parseEndpoint(reported) === desired;
}

function hasSession(peer: PeerState, wallTime: number): boolean {
  return peer.latestHandshakeMs !== undefined && Math.abs(wallTime - peer.latestHandshakeMs) <= SESSION_MS;
}

function byKey<T extends { readonly publicKey: Uint8Array }>(peers: readonly T[]): ReadonlyMap<string, T> {
  return new Map(peers.map((peer) => [toHex(peer.publicKey), peer]));
}

function sameSet(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((entry) => right.includes(entry));
}
