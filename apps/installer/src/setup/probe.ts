/** Finds out whether this node is connected: pings its gateways, and its peers through the mesh. */
import { networkInterfaces } from "node:os";
import type { MeshStatus } from "@cluster-os/api";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { runProgram, tryProgram } from "@cluster-os/host";
import { z } from "zod";

/** Each address costs one process. */
const MAX_PEERS = 16;
/** WireGuard repeats the handshake with a reachable peer every two minutes. */
const RECENT_MS = 300_000;
/** A busy node must not be taken for one without peers. */
const STATUS_TIMEOUT_MS = 30_000;

const Routes = z.array(z.object({ gateway: z.string().optional() }));
const Neighbours = z.array(z.object({ dst: z.string() }));

/** Returns the addresses that respond, of this node's IPv4 gateways, its peers and `also`. */
export async function probe(also: readonly string[]): Promise<readonly string[]> {
  const gateways = Routes.parse(await ip("-4", "route", "show")).flatMap(({ gateway }) => gateway ?? []);
  // A wrong setting can give this node the address of its gateway.
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  const mesh = (await peers()).map(({ address }) => address);
  const targets = [...new Set([...gateways, ...mesh, ...also])].filter((address) => !own.includes(address));
  const hasReplied = await Promise.all(targets.map(ping));
  // A router that ignores pings still replies to ARP.
  const neighbours = Neighbours.parse(await ip("-4", "neighbour", "show", "nud", "reachable"));
  return targets.filter((address, at) => hasReplied[at] || neighbours.some(({ dst }) => dst === address));
}

/**
 * Returns what this node has reached before a change. That includes peers that responded a moment ago: they may have got the same
 * change first, and will undo it if it is wrong.
 */
export async function baseline(): Promise<readonly string[]> {
  const recent = (await peers()).filter(
    ({ lastHandshakeMs = 0 }) => Date.now() - lastHandshakeMs < RECENT_MS,
  );
  return [...(await probe([])), ...recent.map(({ address }) => address)];
}

/** The peers that are most likely to respond. There are none while bootstrap does not respond. */
async function peers(): Promise<MeshStatus["peers"]> {
  const status = await new LocalApiClient({ timeoutMs: STATUS_TIMEOUT_MS }).status().catch(() => undefined);
  return (status?.mesh?.peers ?? [])
    .toSorted(
      (left, right) =>
        Number(right.isAlive) - Number(left.isAlive) ||
        (right.lastHandshakeMs ?? 0) - (left.lastHandshakeMs ?? 0),
    )
    .slice(0, MAX_PEERS);
}

/** Sends a request each second until one gets a reply. The kernel renews a stale ARP entry after five seconds. */
async function ping(address: string): Promise<boolean> {
  const args = ["-n", "-c", "1", "-w", "7", "--", address];
  return (await tryProgram("ping", args).catch(() => undefined))?.exitCode === 0;
}

async function ip(...args: readonly string[]): Promise<unknown> {
  return JSON.parse((await runProgram("ip", ["-json", ...args])) || "[]");
}
