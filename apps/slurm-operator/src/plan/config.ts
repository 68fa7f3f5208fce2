import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import {
  managedClusterOf,
  withGpuAccounting,
  withLockedUsers,
  withMail,
  withManagedDatabase,
  withMemoryBesideLoans,
  withPriorities,
  withShardCheck,
  withTmpFallback,
  withUserLimits,
} from "@cluster-os/slurm";
import { accountingMode, canAccountForGpus, type AccountingMode } from "./accounting.ts";
import type { NodeInfo } from "./node-info.ts";

export interface PlannedConfig {
  readonly config: SlurmConfig;
  readonly accounting: AccountingMode;
}

/** Adds mail, users' limits and locks, the managed database, priorities, GPU accounting and the default memory to a rendered configuration. `present` is the one that the nodes have now. */
export function withServices(
  rendered: SlurmConfig,
  { spec, nodeInfos }: { readonly spec: SlurmClusterSpec; readonly nodeInfos: readonly NodeInfo[] },
  present: SlurmConfig | undefined,
): PlannedConfig {
  const accounting = accountingMode(spec, nodeInfos, managedClusterOf(present?.files ?? {}) !== undefined);
  const config = withShardCheck(withUserLimits(withMail(rendered, spec), spec), spec);
  const ordered = withPriorities(accounting === "Managed" ? withManagedDatabase(config) : config);
  const billed = canAccountForGpus(nodeInfos) ? withGpuAccounting(ordered, spec) : ordered;
  return { config: withLockedUsers(withTmpFallback(withMemoryBesideLoans(billed))), accounting };
}
