import { isIPv4 } from "node:net";
import { MPI_PEERS_PATH } from "@cluster-os/api";
import { readFileIfExists } from "@cluster-os/std/drivers";

/**
 * Reads the members' LAN addresses, which are listed while `spec.mpiNetwork` is Direct. Invalid lines are dropped: other nodes
 * report the addresses, and one bad line would make nft reject all rules.
 */
export async function readMpiPeers(path = MPI_PEERS_PATH): Promise<readonly string[]> {
  const lines = (await readFileIfExists(path))?.toString("utf8").split("\n") ?? [];
  return [...new Set(lines.filter((line) => isIPv4(line)))];
}
