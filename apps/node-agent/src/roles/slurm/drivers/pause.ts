import { SLURM_CONTROLLER_PORT } from "@cluster-os/api";
import { planPause } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";

/** The longest pause, in milliseconds, even if the caller is delayed. Clients wait longer than this for a connection. */
const LONGEST_MS = 3000;

/** node-agent's unit removes the table by this name if node-agent is killed. */
const pause = new Nftables({ table: { family: "ip", name: "cluster_os_slurm_pause" } });

/**
 * Blocks new connections from this node to slurmctld until the result is disposed of. Connections to slurmd stay allowed, because
 * slurmctld signs the credential of a job or step just before its launch.
 */
export async function pauseMessages(network: string): Promise<AsyncDisposable> {
  // Set up first, because nothing else would remove a pause that nft has applied only in part.
  const latest = setTimeout(() => void pause.remove().catch(() => undefined), LONGEST_MS);
  await pause.replace(planPause({ network, port: SLURM_CONTROLLER_PORT }));
  return {
    [Symbol.asyncDispose]: async () => {
      await pause.remove();
      clearTimeout(latest);
    },
  };
}
