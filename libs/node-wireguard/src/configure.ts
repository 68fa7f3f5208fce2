import type { DeviceChange, PeerChange } from "@cluster-os/mesh";
import { parseAddress } from "./address.ts";
import { attribute, nested, text, u16, u32, u8 } from "./netlink/attributes.ts";
import { encodeSocketAddress, readEndpoint } from "./socket-address.ts";
import { AF, WG_KEY_LEN, WGALLOWEDIP_A, WGDEVICE_A, WGPEER_A, WGPEER_F } from "./uapi.ts";

/** A change that cannot be encoded for the kernel. */
export class InvalidChangeError extends Error {
  override readonly name = "InvalidChangeError";
}

export interface ConfigureOptions {
  /** Returns the index of an interface that {@link zonesOf} lists, or undefined if it does not exist. */
  readonly indexOf: (zone: string) => number | undefined;
  /** The maximum size of one message's attributes, in bytes. Nested attributes have 16-bit lengths. */
  readonly limit?: number;
}

const LIMIT = 32 * 1024;
/** The size of a peer without its allowed IPs: keys, flags, IPv6 endpoint, keepalive and headers. */
const PEER_BYTES = 128;

/** Returns the interface names that the change's link-local endpoints refer to. */
export function zonesOf(change: DeviceChange): ReadonlySet<string> {
  return new Set(
    change.peers.flatMap((peer) => {
      const zone = peer.kind === "set-peer" ? readEndpoint(peer.endpoint ?? "")?.zone : undefined;
      return zone === undefined ? [] : [zone];
    }),
  );
}

/**
 * Encodes a change as WG_CMD_SET_DEVICE attributes, one entry per message, to be sent in order. Whatever does
 * not fit into one message continues in the next. That includes a peer's allowed IPs, whose first part
 * replaces the existing ones.
 *
 * An endpoint on a missing interface is omitted. It would be unreachable, and the peer can still initiate the
 * handshake.
 */
export function encodeChange(
  name: string,
  change: DeviceChange,
  options: ConfigureOptions,
): readonly Uint8Array[][] {
  const { limit = LIMIT, indexOf } = options;
  const { privateKey, listenPort } = change;
  const device = text(WGDEVICE_A.IFNAME, name);
  const settings = [
    ...(privateKey ? [attribute(WGDEVICE_A.PRIVATE_KEY, requireKey(privateKey, "the private key"))] : []),
    ...(listenPort === undefined ? [] : [u16(WGDEVICE_A.LISTEN_PORT, requireU16(listenPort, "a port"))]),
  ];
  const room = limit - PEER_BYTES;
  const peers = packed(
    change.peers.flatMap((peer) => encodePeer(peer, room - PEER_BYTES, indexOf)),
    room,
  );
  const [first, ...others] = peers.map((group) => nested(WGDEVICE_A.PEERS, ...group));
  return [[device, ...settings, ...(first ? [first] : [])], ...others.map((group) => [device, group])];
}

/** Encodes a peer as one entry, or as several if its allowed IPs exceed `room` bytes. */
function encodePeer(
  change: PeerChange,
  room: number,
  indexOf: ConfigureOptions["indexOf"],
): readonly Uint8Array[] {
  const key = attribute(WGPEER_A.PUBLIC_KEY, requireKey(change.publicKey, "a peer's public key"));
  const entry = (...attributes: readonly Uint8Array[]): Uint8Array => nested(0, key, ...attributes);
  const flags = (value: number): Uint8Array => u32(WGPEER_A.FLAGS, value);
  if (change.kind === "remove-peer") return [entry(flags(WGPEER_F.REMOVE_ME))];
  const { allowedIps, endpoint, persistentKeepaliveS } = change;
  const settings = [
    ...(endpoint === undefined ? [] : encodeEndpoint(endpoint, indexOf)),
    ...(persistentKeepaliveS === undefined
      ? []
      : [u16(WGPEER_A.PERSISTENT_KEEPALIVE_INTERVAL, requireU16(persistentKeepaliveS, "a keepalive"))]),
  ];
  if (!allowedIps) return [entry(...settings)];
  const [first = [], ...others] = packed(allowedIps.map(encodeAllowedIp), room);
  const list = (entries: readonly Uint8Array[]): Uint8Array => nested(WGPEER_A.ALLOWEDIPS, ...entries);
  return [
    entry(flags(WGPEER_F.REPLACE_ALLOWEDIPS), ...settings, list(first)),
    // UPDATE_ONLY keeps a concurrently removed peer from being recreated with only some of its addresses.
    ...others.map((entries) => entry(flags(WGPEER_F.UPDATE_ONLY), list(entries))),
  ];
}

function encodeEndpoint(input: string, indexOf: ConfigureOptions["indexOf"]): readonly Uint8Array[] {
  const endpoint = readEndpoint(input);
  if (!endpoint)
    throw new InvalidChangeError(`${JSON.stringify(input)} is not an endpoint such as 10.0.0.7:51820`);
  const { address, port, zone } = endpoint;
  const scopeId = zone === undefined ? 0 : indexOf(zone);
  if (scopeId === undefined) return [];
  return [attribute(WGPEER_A.ENDPOINT, encodeSocketAddress({ address, port, scopeId }))];
}

function encodeAllowedIp(cidr: string): Uint8Array {
  const [, network = "", prefix = ""] = /^([^/]+)\/(\d{1,3})$/.exec(cidr) ?? [];
  const address = parseAddress(network);
  if (!address || Number(prefix) > 8 * address.length)
    throw new InvalidChangeError(`${JSON.stringify(cidr)} is not a network such as 10.86.0.2/32`);
  return nested(
    0,
    u16(WGALLOWEDIP_A.FAMILY, address.length === 4 ? AF.INET : AF.INET6),
    attribute(WGALLOWEDIP_A.IPADDR, address),
    u8(WGALLOWEDIP_A.CIDR_MASK, Number(prefix)),
  );
}

/** Splits entries into ordered groups of at most `room` bytes. Each group has at least one entry. */
function packed(entries: readonly Uint8Array[], room: number): readonly (readonly Uint8Array[])[] {
  const groups: Uint8Array[][] = [];
  let left = 0;
  for (const entry of entries) {
    const group = groups.at(-1);
    if (group && entry.length <= left) group.push(entry);
    else {
      groups.push([entry]);
      left = room;
    }
    left -= entry.length;
  }
  return groups;
}

function requireKey(key: Uint8Array, what: string): Uint8Array {
  if (key.length !== WG_KEY_LEN)
    throw new InvalidChangeError(`${what} has ${key.length} bytes, not ${WG_KEY_LEN}`);
  return key;
}

function requireU16(value: number, what: string): number {
  if (!Number.isInteger(value) || value < 0 || value > 0xffff)
    throw new InvalidChangeError(`${what} of ${value} is not between 0 and 65535`);
  return value;
}
