import { CommandError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { tryApi } from "../cluster/api-call.ts";
import { CONFIGURATION, CONFIGURATIONS } from "../cluster/configuration.ts";
import type { Host } from "../cluster/hosts.ts";
import type { LabContext } from "./control.ts";

const CHANNEL = "conda-forge";
const TIMEOUT_MS = 120_000;

/** For `up`: makes the router's copy of conda-forge the cluster's mirror, unless the cluster has mirrors. */
export async function useLabMirror(server: Host, context: LabContext): Promise<void> {
  const url = await context.lab.mirrorOf?.(CHANNEL);
  if (url === undefined) return;
  const configure = (): Promise<boolean> =>
    tryApi(server, { what: "set the mirror" }, async (client) => {
      const { spec } = await client.get(CONFIGURATIONS, CONFIGURATION);
      if ((spec.environments?.mirrors ?? []).length > 0) return true;
      const patch = { spec: { environments: { mirrors: [{ channel: CHANNEL, url }] } } };
      await client.patch(CONFIGURATIONS, CONFIGURATION, patch);
      context.stdout.write(`\nSoftware environments use the small ${CHANNEL} mirror at ${url}.\n`);
      return true;
    });
  const wait = { what: "the ClusterConfiguration", timeoutMs: TIMEOUT_MS, everyMs: 2 * context.pollMs };
  await waitFor(configure, wait).catch((cause: unknown) => {
    throw new CommandError("could not set the lab's conda mirror; the cluster is still running", {
      hint: `${context.program} up again`,
      cause,
    });
  });
}
