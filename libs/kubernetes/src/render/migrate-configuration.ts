import { parse, stringify } from "yaml";
import { z } from "zod";
import type { Timeouts } from "@cluster-os/std";
import { apiServerArgs } from "./controllers.ts";
import { withoutLockedGates } from "./feature-gates.ts";

const WithArgs = z.looseObject({
  apiServer: z.looseObject({ extraArgs: z.array(z.looseObject({ name: z.string() })).optional() }).optional(),
});

/**
 * Migrates the cluster-wide ClusterConfiguration for this kubeadm version: removes locked feature gates, and adds the API server
 * arguments that are missing. Existing values are kept. Returns undefined if nothing changes.
 */
export function migratedConfiguration(
  configuration: string,
  version: string,
  timeouts: Timeouts,
): string | undefined {
  const unlocked = withoutLockedGates(configuration, version);
  const { apiServer = {}, ...rest } = WithArgs.parse(parse(unlocked ?? configuration));
  const { extraArgs = [] } = apiServer;
  const missing = Object.entries(apiServerArgs(timeouts))
    .filter(([name]) => !extraArgs.some((known) => known.name === name))
    .map(([name, value]) => ({ name, value }));
  if (missing.length === 0) return unlocked;
  return stringify({ ...rest, apiServer: { ...apiServer, extraArgs: [...extraArgs, ...missing] } });
}
