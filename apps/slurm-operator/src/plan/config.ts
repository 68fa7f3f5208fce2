import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import { managedClusterOf, withMail, withManagedDatabase } from "@cluster-os/slurm";
import { accountingMode, type AccountingMode } from "./accounting.ts";
import type { NodeInfo } from "./node-info.ts";

export interface PlannedConfig {
  readonly config: SlurmConfig;
  readonly accounting: AccountingMode;
}

/** Adds mail and the managed database to a rendered configuration. `present` is the one that the nodes have now. */
export function withServices(
  rendered: SlurmConfig,
  { spec, nodeInfos }: { readonly spec: SlurmClusterSpec; readonly nodeInfos: readonly NodeInfo[] },
  present: SlurmConfig | undefined,
): PlannedConfig {
  const accounting = accountingMode(spec, nodeInfos, managedClusterOf(present?.files ?? {}) !== undefined);
  const config = withMail(rendered, spec);
  return { config: accounting === "Managed" ? withManagedDatabase(config) : config, accounting };
}
