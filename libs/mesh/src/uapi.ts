import { fromHex, toHex } from "@cluster-os/std";
import {
  WireGuardError,
  type DeviceChange,
  type DeviceState,
  type PeerChange,
  type PeerState,
} from "./device.ts";

/**
 * Encodes and parses the text protocol of userspace WireGuard (wireguard.com/xplatform): `key=value` lines, terminated by an
 * empty line, with `errno=N` in the response. The driver owns the socket.
 */

/** The request for the full device state. */
export const GET_REQUEST = "get=1\n\n";

/** Encodes a change as a request. The result may contain the private key, so never log it. */
export function encodeChange(change: DeviceChange): string {
  const lines = ["set=1"];
  if (change.privateKey) lines.push(`private_key=${toHex(change.privateKey)}`);
  if (change.listenPort !== undefined) lines.push(`listen_port=${change.listenPort}`);
  for (const peer of change.peers) lines.push(...encodePeer(peer));
  return `${lines.join("\n")}\n\n`;
}

function encodePeer(peer: PeerChange): string[] {
  const lines = [`public_key=${toHex(peer.publicKey)}`];
  if (peer.kind === "remove-peer") return [...lines, "remove=true"];
  if (peer.endpoint !== undefined) lines.push(`endpoint=${peer.endpoint}`);
  if (peer.persistentKeepaliveS !== undefined)
    lines.push(`persistent_keepalive_interval=${peer.persistentKeepaliveS}`);
  if (peer.allowedIps)
    lines.push("replace_allowed_ips=true", ...peer.allowedIps.map((entry) => `allowed_ip=${entry}`));
  return lines;
}

/** Explanations and remedies for the daemon's error numbers (errno(3)). */
const ERRNO_HINTS: Readonly<Record<string, string>> = {
  "5": "reading or writing failed",
  "22": "the request has an unknown field; see its journal",
  "71": "protocol error; only one client can be connected at a time",
  "98": "the UDP port is in use: stop the process that uses it, or set another wireguardPort",
};

/** Throws unless the response reports success. */
export function checkResponse(name: string, response: string): void {
  const errno = /^errno=-?(\d+)$/m.exec(response)?.[1];
  if (errno === undefined)
    throw new WireGuardError(`the response from WireGuard interface ${name} is truncated`);
  if (Number(errno) === 0) return;
  const reason = ERRNO_HINTS[errno] ?? "see errno(3)";
  throw new WireGuardError(`WireGuard interface ${name} rejected the request with error ${errno}: ${reason}`);
}

/**
 * Parses the response to {@link GET_REQUEST}. It skips unknown lines, as the protocol requires. An invalid response throws a
 * {@link WireGuardError}, whose message never contains a key.
 */
export function parseState(
  name: string,
  response: string,
  publicKeyOf: (privateKey: Uint8Array) => Uint8Array,
): DeviceState {
  checkResponse(name, response);
  let publicKey: Uint8Array | undefined;
  let listenPort = 0;
  const peers: PeerDraft[] = [];
  for (const line of response.split("\n")) {
    const at = line.indexOf("=");
    const [key, value] = [line.slice(0, at), line.slice(at + 1)];
    const peer = peers.at(-1);
    if (key === "private_key") publicKey = publicKeyOf(keyBytes(name, value));
    else if (key === "listen_port") listenPort = parseCount(name, key, value);
    else if (key === "public_key") peers.push(emptyPeer(keyBytes(name, value)));
    else if (peer) readPeerLine(name, peer, key, value);
  }
  return { name, ...(publicKey && { publicKey }), listenPort, peers: peers.map(finish) };
}

interface PeerDraft {
  readonly publicKey: Uint8Array;
  endpoint: string | undefined;
  readonly allowedIps: string[];
  keepaliveS: number;
  handshakeS: number;
  handshakeNs: number;
  rxBytes: number;
  txBytes: number;
}

function emptyPeer(publicKey: Uint8Array): PeerDraft {
  const counts = { keepaliveS: 0, handshakeS: 0, handshakeNs: 0, rxBytes: 0, txBytes: 0 };
  return { publicKey, endpoint: undefined, allowedIps: [], ...counts };
}

function readPeerLine(name: string, peer: PeerDraft, key: string, value: string): void {
  switch (key) {
    case "endpoint":
      peer.endpoint = value;
      break;
    case "allowed_ip":
      peer.allowedIps.push(value);
      break;
    case "persistent_keepalive_interval":
      peer.keepaliveS = parseCount(name, key, value);
      break;
    case "last_handshake_time_sec":
      peer.handshakeS = parseCount(name, key, value);
      break;
    case "last_handshake_time_nsec":
      peer.handshakeNs = parseCount(name, key, value);
      break;
    case "rx_bytes":
      peer.rxBytes = parseCount(name, key, value);
      break;
    case "tx_bytes":
      peer.txBytes = parseCount(name, key, value);
      break;
  }
}

function finish(draft: PeerDraft): PeerState {
  const { publicKey, endpoint, allowedIps, keepaliveS, handshakeS, handshakeNs, rxBytes, txBytes } = draft;
  const handshakeMs = handshakeS * 1000 + Math.floor(handshakeNs / 1e6);
  return {
    publicKey,
    ...(endpoint !== undefined && { endpoint }),
    allowedIps,
    ...(keepaliveS > 0 && { persistentKeepaliveS: keepaliveS }),
    ...(handshakeMs > 0 && { latestHandshakeMs: handshakeMs }),
    rxBytes,
    txBytes,
  };
}

function parseCount(name: string, key: string, value: string): number {
  const number = /^\d+$/.test(value) ? Number(value) : Infinity;
  if (number > Number.MAX_SAFE_INTEGER) {
    throw new WireGuardError(`WireGuard interface ${name} returned a ${key} that is not a number`);
  }
  return number;
}

function keyBytes(name: string, hex: string): Uint8Array {
  const bytes = /^[0-9a-f]{64}$/i.test(hex) ? fromHex(hex) : undefined;
  if (!bytes) throw new WireGuardError(`WireGuard interface ${name} returned a key that is not 32 bytes`);
  return bytes;
}
