import { SLURM_CONTROLLER_PORT } from "@cluster-os/api";
import { planPause } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";

/** Whatever keeps who paused, it is over by then: a connection is waited for longer than that. Milliseconds. */
const LONGEST_MS = 3000;

/** Its name stands in node-agent's unit, too, which removes it when node-agent was killed. */
const pause = new Nftables({ table: { family: "ip", name: "cluster_os_slurm_pause" } });

/**
 * Nobody on this machine connects to slurmctld until what is given back is disposed of. To slurmd everybody may: what a job or a step is
 * launched with was signed for it just before, by slurmctld.
 */
export async function pauseMessages(network: string): Promise<AsyncDisposable> {
  // Before it begins, and until it has surely ended: nobody else would lift a pause that nft left half done.
  const latest = setTimeout(() => void pause.remove().catch(() => undefined), LONGEST_MS);
  await pause.replace(planPause({ network, port: SLURM_CONTROLLER_PORT }));
  return {
    [Symbol.asyncDispose]: async () => {
      await pause.remove();
      clearTimeout(latest);
    },
  };
}
