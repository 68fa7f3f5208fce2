import { addressBits } from "./address-bits.ts";

/** The fields of a packet that rules can match. */
export interface Packet {
  readonly hook: "input" | "forward" | "output";
  readonly iifname: string;
  /** Set for forwarded and outgoing packets. */
  readonly oifname?: string;
  readonly protocol: "tcp" | "udp" | "icmp" | "icmpv6" | "igmp";
  readonly source: string;
  readonly destination: string;
  readonly sourcePort?: number;
  readonly destinationPort?: number;
  readonly icmpType?: string;
  /** The conntrack state. */
  readonly state: "new" | "established" | "related" | "invalid";
  /** The destination port before DNAT. Set only for a translated packet. */
  readonly askedPort?: number;
  /** The address before DNAT. Default: `destination`. */
  readonly askedAddress?: string;
}

/** Returns whether the packet matches a rule's condition, or undefined if the condition is not supported. */
export function matches(packet: Packet, op: string, left: unknown, right: unknown): boolean | undefined {
  const value = select(packet, left);
  if (value === OTHER_PROTOCOL) return false;
  const isIn = value === undefined ? undefined : contains(right, value);
  if (isIn === undefined) return undefined;
  if (op === "==" || op === "in") return isIn;
  return op === "!=" ? !isIn : undefined;
}

/** The packet has a different protocol, so no condition on this field matches. */
const OTHER_PROTOCOL = Symbol("another protocol");
type Selected = string | number | typeof OTHER_PROTOCOL | undefined;
type Transport = { readonly protocol: string; readonly field: string };

/** Returns the packet's value for a selector, or undefined if it is not known. */
function select(packet: Packet, left: unknown): Selected {
  const { meta, payload, ct } = (left ?? {}) as {
    readonly meta?: { readonly key: string };
    readonly payload?: Transport;
    readonly ct?: { readonly key: string; readonly dir?: string };
  };
  if (payload) return selectPayload(packet, payload);
  switch (meta?.key ?? (ct && `ct ${ct.dir ?? ""}${ct.key}`)) {
    case "iifname":
    case "iif":
      return packet.iifname;
    case "oifname":
    case "oif":
      return packet.oifname ?? "";
    case "l4proto":
      return packet.protocol === "icmpv6" ? "ipv6-icmp" : packet.protocol;
    case "nfproto":
      return packet.source.includes(":") ? "ipv6" : "ipv4";
    case "ct state":
      return packet.state;
    case "ct status":
      return packet.askedPort === undefined ? "none" : "dnat";
    case "ct originalproto-dst":
      return packet.askedPort ?? packet.destinationPort;
    case "ct originalip daddr":
      return packet.source.includes(":") ? OTHER_PROTOCOL : (packet.askedAddress ?? packet.destination);
    default:
      return undefined;
  }
}

function selectPayload(packet: Packet, { protocol, field }: Transport): Selected {
  const isV6 = packet.source.includes(":");
  if (protocol === "ip" || protocol === "ip6") {
    if (isV6 !== (protocol === "ip6")) return OTHER_PROTOCOL;
    if (field === "saddr") return packet.source;
    if (field === "daddr") return packet.destination;
    return field === "protocol" ? packet.protocol : undefined;
  }
  const isPorts = packet.protocol === "tcp" || packet.protocol === "udp";
  if (protocol === "th" ? !isPorts : protocol !== packet.protocol) return OTHER_PROTOCOL;
  if (field === "sport") return packet.sourcePort;
  if (field === "dport") return packet.destinationPort;
  return field === "type" ? packet.icmpType : undefined;
}

/** Returns whether a condition's right-hand side contains `value`, or undefined if that cannot be determined. */
function contains(right: unknown, value: string | number): boolean | undefined {
  if (Array.isArray(right)) return some(right, value);
  if (typeof right === "string") {
    if (right === String(value)) return true;
    return typeof value === "string" && right.endsWith("*") && value.startsWith(right.slice(0, -1));
  }
  if (typeof right === "number") return right === value;
  const { set, range, prefix } = (right ?? {}) as {
    readonly set?: readonly unknown[];
    readonly range?: readonly unknown[];
    readonly prefix?: { readonly addr: string; readonly len: number };
  };
  if (set) return some(set, value);
  if (range) return isWithin(range, value);
  return prefix ? isInNetwork(prefix, String(value)) : undefined;
}

function some(entries: readonly unknown[], value: string | number): boolean | undefined {
  const results = entries.map((entry) => contains(elementOf(entry), value));
  if (results.includes(true)) return true;
  return results.includes(undefined) ? undefined : false;
}

/** Unwraps a set element that has a timeout or a comment. */
function elementOf(entry: unknown): unknown {
  return (entry as { readonly elem?: { readonly val?: unknown } } | null)?.elem?.val ?? entry;
}

function isWithin([first, last]: readonly unknown[], value: string | number): boolean | undefined {
  if (typeof value === "number") return value >= Number(first) && value <= Number(last);
  const [low, high, at] = [addressBits(String(first)), addressBits(String(last)), addressBits(value)];
  if (!low || !high || !at) return undefined;
  return at.length === low.length && at.bits >= low.bits && at.bits <= high.bits;
}

function isInNetwork({ addr, len }: { readonly addr: string; readonly len: number }, value: string) {
  const [network, at] = [addressBits(addr), addressBits(value)];
  if (!network || !at) return undefined;
  const shift = BigInt(network.length - len);
  return at.length === network.length && at.bits >> shift === network.bits >> shift;
}
