import type { NodeStatus } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import type { Host } from "../cluster/hosts.ts";
import type { NeighbourFacts } from "./facts.ts";

/**
 * Link-local multicast groups (RFC 4291 section 2.7.1). Every IPv6 host responds to the first, and routers to
 * the second.
 */
const [ALL_NODES, ALL_ROUTERS] = ["ff02::1", "ff02::2"];
/**
 * Linux probes a neighbour three times, a second apart, before it gives up (ucast_solicit, retrans_time_ms).
 */
const PROBE_TIMEOUT_MS = 10_000;
const TABLE = ["ip", "-json", "neighbour", "show"];

interface IpNeighbourEntry {
  readonly dst: string;
  readonly dev: string;
  readonly lladdr?: string;
  readonly state?: readonly string[];
  readonly router?: null;
}

/**
 * The states of a neighbour that has responded (RFC 4861 section 7.3.2). An INCOMPLETE entry proves nothing.
 */
const RESPONDED_STATES = ["REACHABLE", "STALE", "DELAY", "PROBE", "PERMANENT"];

/** Command output about the hosts on this node's links. */
export interface NeighbourTexts {
  /** `ip -json neighbour show`. */
  readonly table: string;
  /** `ip -json route show default`. */
  readonly routes?: string;
  /** The output of `ping` for each interface. */
  readonly replies?: readonly {
    readonly interface: string;
    readonly nodes: string;
    readonly routers: string;
  }[];
  /** This node's own addresses, because it also responds to its own pings. */
  readonly own?: readonly string[];
}

/**
 * Merges the kernel's neighbour table with the replies to multicast pings. A host counts as a router if any
 * of its addresses does.
 */
export function readNeighbours({
  table,
  routes = "",
  replies = [],
  own = [],
}: NeighbourTexts): readonly NeighbourFacts[] {
  const entries = JSON.parse(table) as readonly IpNeighbourEntry[];
  const gateways = (JSON.parse(routes || "[]") as readonly { readonly gateway?: string }[]).map(
    ({ gateway }) => gateway,
  );
  const routers = new Set([...gateways, ...replies.flatMap((one) => replyingHosts(one.routers))]);
  const hardware = new Set(
    entries
      .filter(({ dst, router }) => router !== undefined || routers.has(dst))
      .flatMap(({ lladdr }) => lladdr ?? []),
  );
  const known = entries
    .filter(
      ({ state = [] }) => state.includes("FAILED") || state.some((one) => RESPONDED_STATES.includes(one)),
    )
    .map(({ dst, dev, state = [], router, lladdr = "" }) => ({
      interface: dev,
      address: dst,
      isRouter: router !== undefined || routers.has(dst) || hardware.has(lladdr),
      isReachable: !state.includes("FAILED"),
    }));
  const isKnown = (one: NeighbourFacts) =>
    known.some((other) => other.interface === one.interface && other.address === one.address);
  const replied = replies.flatMap(({ interface: on, ...pings }) =>
    [...new Set([pings.nodes, pings.routers].flatMap(replyingHosts))]
      .filter((address) => !own.includes(address))
      .map((address) => ({ interface: on, address, isRouter: routers.has(address), isReachable: true })),
  );
  return [...known, ...replied.filter((one) => !isKnown(one))];
}

/** Runs a command on the node and returns its output. */
type Read = (...argv: readonly string[]) => Promise<string>;

/**
 * Lists the hosts on the node's links. The kernel knows only hosts that it has communicated with, and keeps
 * stale entries. If bootstrap has discovered no node, all hosts are therefore probed first.
 */
export async function gatherNeighbours(
  host: Host,
  status: NodeStatus | undefined,
): Promise<readonly NeighbourFacts[] | undefined> {
  const read: Read = async (...argv) => (await host.capture(argv)).stdout;
  try {
    const table = await read(...TABLE);
    if (table === "") return undefined;
    if (!status || !isAlone(status)) return readNeighbours({ table });
    const { interfaces } = status.discovery;
    const cached = readNeighbours({ table }).filter(
      (one) => one.isReachable && interfaces.includes(one.interface),
    );
    const [replies] = await Promise.all([pingAll(read, interfaces), probeCached(read, cached)]);
    const routes = await read("ip", "-json", "route", "show", "default");
    return readNeighbours({ table: await read(...TABLE), routes, replies, own: status.underlayAddresses });
  } catch {
    return undefined;
  }
}

/** Whether the node has no cluster and has received no beacon for a minute. */
function isAlone({ clusterId, discovery }: NodeStatus): boolean {
  return clusterId === undefined && (discovery.silentForMs ?? Infinity) > 60_000;
}

function pingAll(read: Read, interfaces: readonly string[]): Promise<NonNullable<NeighbourTexts["replies"]>> {
  const ping = (group: string, on: string) =>
    read("ping", "-n", "-c", "2", "-i", "0.3", "-W", "1", `${group}%${on}`);
  return Promise.all(
    interfaces.map(async (on) => ({
      interface: on,
      nodes: await ping(ALL_NODES, on),
      routers: await ping(ALL_ROUTERS, on),
    })),
  );
}

/** Makes the kernel probe its cached neighbours, and waits until the table has the results. */
async function probeCached(read: Read, cached: readonly NeighbourFacts[]): Promise<void> {
  const probe = ({ address, interface: on }: NeighbourFacts) =>
    read("ip", "neighbour", "change", address, "dev", on, "nud", "probe");
  await Promise.all(cached.map(probe));
  await waitFor(async () => !(await read(...TABLE)).includes('"PROBE"'), {
    what: "the end of the kernel's questions",
    timeoutMs: PROBE_TIMEOUT_MS,
    everyMs: 250,
  });
}

function replyingHosts(ping: string): readonly string[] {
  return [...ping.matchAll(/ bytes from ([0-9a-f:.]+)/g)].map(([, address = ""]) => address);
}
