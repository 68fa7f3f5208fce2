import { isIPv4 } from "node:net";
import { MPI_PEERS_PATH } from "@cluster-os/api";
import { readFileIfExists } from "@cluster-os/std/drivers";

/** The members' LAN addresses while `spec.mpiNetwork` is Direct. Other nodes report them, and one bad line would make nft refuse all rules. */
export async function readMpiPeers(path = MPI_PEERS_PATH): Promise<readonly string[]> {
  const lines = (await readFileIfExists(path))?.toString("utf8").split("\n") ?? [];
  return [...new Set(lines.filter((line) => isIPv4(line)))];
}
