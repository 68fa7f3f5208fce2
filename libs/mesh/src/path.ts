/** Which packets a mesh path delivers: all sizes, only small ones, or none. */
export type PathProbeResult = "all" | "small" | "none";

/** Runs ping(8) with these arguments and returns whether there was a reply. Stops immediately when `signal` is aborted. */
export type Ping = (args: readonly string[], signal?: AbortSignal) => Promise<boolean>;

/** The size of an IPv4 header without options (RFC 791 section 3.1) plus an ICMP echo header (RFC 792). */
const HEADERS_BYTES = 28;
/** A packet size that every path supports. */
const SMALL_BYTES = 84;
/** The mesh MTU over standard Ethernet, and the minimum MTU of IPv6 (RFC 8200 section 5). */
const COMMON_MTUS = [1420, 1280];

/** Five packets with the Don't Fragment bit set. */
const PROBE_ARGS = ["-n", "-q", "-c", "5", "-i", "0.2", "-W", "2", "-M", "do"];

/** Probes the path to a peer with packets of `bytes`, including headers, and with small packets if those get no reply. */
export async function probePath(
  ping: Ping,
  address: string,
  bytes: number,
  signal?: AbortSignal,
): Promise<PathProbeResult> {
  // Five packets, so that random loss is not mistaken for an MTU problem.
  const responds = (size: number): Promise<boolean> =>
    ping([...PROBE_ARGS, "-s", String(size - HEADERS_BYTES), address], signal);
  // Send the small packets last, so that a peer that has just failed yields "none" instead of "small".
  if (await responds(bytes)) return "all";
  return (await responds(SMALL_BYTES)) ? "small" : "none";
}

/** Returns the next MTU to try if packets of size `mtu` are dropped, or undefined if there is no smaller one. */
export function smallerMtu(mtu: number): number | undefined {
  return COMMON_MTUS.find((common) => common < mtu);
}
