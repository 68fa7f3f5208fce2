import type { MeshStatus } from "@cluster-os/api";
import { lookAtPath, type Ping } from "@cluster-os/mesh";
import type { Machine } from "../machines.ts";
import type { PathFacts } from "./facts.ts";

const MTU_FILE = "/sys/class/net/cos0/mtu";
/** A path too narrow shows at any peer behind it, and a doctor is no load test. */
const MOST_PEERS = 16;

/**
 * Sends each living peer the largest packet that the mesh interface lets out, and a small one if that is not answered.
 * Undefined where there is no mesh, or no ping.
 */
export async function lookAtPaths(
  machine: Machine,
  peers: MeshStatus["peers"],
): Promise<readonly PathFacts[] | undefined> {
  try {
    const mtu = await machine.capture(["cat", MTU_FILE]);
    const ping = await machine.capture(["ping", "-V"]);
    if (mtu.exitCode !== 0 || ping.exitCode !== 0) return undefined;
    const living = peers.filter(({ isAlive }) => isAlive).slice(0, MOST_PEERS);
    const bytes = Number(mtu.stdout);
    const pingFrom: Ping = async (args) => (await machine.capture(["ping", ...args])).exitCode === 0;
    return await Promise.all(
      living.map(async ({ name, address }) => ({
        peer: name,
        bytes,
        carries: await lookAtPath(pingFrom, address, bytes),
      })),
    );
  } catch {
    return undefined;
  }
}
