import { JUPYTERHUB_NAMESPACE } from "@cluster-os/api";
import { when } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import type { JupyterContext } from "../context.ts";
import type { HubApi } from "../hub/api.ts";
import { PODS } from "../pods.ts";
import type { Helm } from "./helm.ts";

const STOP_TIMEOUT_MS = 60_000;

/** Stops the servers and uninstalls the release. Homes, the database, the Secret hub and the namespace stay. */
export async function removeRelease(
  { client, logger, timeouts }: JupyterContext,
  { helm, hub }: { readonly helm: Helm; readonly hub: HubApi },
  signal: AbortSignal,
): Promise<void> {
  // Only the hub can cancel its SLURM jobs.
  const areStopped = async (): Promise<boolean> => {
    const servers = await hub.activeServers(signal);
    for (const server of servers) await hub.stop(server, signal);
    return servers.length === 0;
  };
  try {
    if (!(await areStopped())) {
      const timeoutMs = timeouts.ms(STOP_TIMEOUT_MS);
      await waitFor(areStopped, {
        what: "the servers to stop",
        timeoutMs,
        everyMs: timeouts.ms(2000),
        signal,
      });
    }
  } catch (error) {
    signal.throwIfAborted();
    logger.warn("the hub did not stop its servers; cancel the SLURM jobs named jupyter", {
      error: describeError(error),
    });
  }
  await helm.uninstall(signal);
  const selection = { namespace: JUPYTERHUB_NAMESPACE, labelSelector: "component=singleuser-server" };
  for (const { metadata } of (await client.list(PODS, { ...selection, signal })).items)
    await client.delete(PODS, metadata, { signal }).catch(when((error) => error.isNotFound, undefined));
}
