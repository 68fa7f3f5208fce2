import type { MeshStatus } from "@cluster-os/api";
import { probePath, type Ping } from "@cluster-os/mesh";
import type { Host } from "../cluster/hosts.ts";
import type { PathFacts } from "./facts.ts";

const MTU_FILE = "/sys/class/net/cos0/mtu";
/** An MTU problem shows at any peer behind it, and doctor should not generate much load. */
const MAX_PEERS = 16;

/**
 * Pings each live peer with a packet of the mesh's MTU, and with a small one if that gets no reply. Returns
 * undefined without a mesh or without ping.
 */
export async function gatherPaths(
  host: Host,
  peers: MeshStatus["peers"],
): Promise<readonly PathFacts[] | undefined> {
  try {
    const mtu = await host.capture(["cat", MTU_FILE]);
    const ping = await host.capture(["ping", "-V"]);
    if (mtu.exitCode !== 0 || ping.exitCode !== 0) return undefined;
    const live = peers.filter(({ isAlive }) => isAlive).slice(0, MAX_PEERS);
    const bytes = Number(mtu.stdout);
    const pingFrom: Ping = async (args) => (await host.capture(["ping", ...args])).exitCode === 0;
    return await Promise.all(
      live.map(async ({ name, address }) => ({
        peer: name,
        bytes,
        carries: await probePath(pingFrom, address, bytes),
      })),
    );
  } catch {
    return undefined;
  }
}
