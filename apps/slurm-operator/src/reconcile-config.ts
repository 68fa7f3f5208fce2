import { isDeepStrictEqual } from "node:util";
import {
  NAMESPACE,
  readSlurmConfig,
  SLURM_CLUSTER_NAME,
  slurmConfigName,
  slurmConfigObject,
} from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube";
import {
  ConfigurationError,
  renderConfig,
  slurmNodeOf,
  withArchitectures,
  withSubmissions,
} from "@cluster-os/slurm";
import {
  FIELD_MANAGER,
  leaseHolder,
  recordEvent,
  type Observed,
  type SlurmReconcilerOptions,
} from "./context.ts";
import { planArchitectures } from "./plan/architectures.ts";
import { withServices, type PlannedConfig } from "./plan/config.ts";
import { planConfinement, type ConfinementPlan } from "./plan/confinement.ts";
import { planInactiveLimit } from "./plan/inactive-limit.ts";
import { planSharing, planStorageCaches } from "./plan/sharing.ts";
import { planSubmissionMode } from "./plan/submissions.ts";

export interface ConfigResult {
  /** The configuration, or the reason why it cannot be rendered. */
  readonly planned: PlannedConfig | { readonly error: string };
  readonly confinement: ConfinementPlan;
}

/** Renders the configuration and writes it if it has changed. If rendering fails, returns the error and leaves the old one. */
export async function reconcileConfig(
  options: SlurmReconcilerOptions,
  observed: Observed,
  signal: AbortSignal,
): Promise<ConfigResult> {
  const { cluster, spec, nodeInfos } = observed;
  const { client, clusterNodes, logger } = options;
  const known = clusterNodes.list().flatMap((node) => slurmNodeOf(node) ?? []);
  const ref = { name: slurmConfigName(SLURM_CLUSTER_NAME), namespace: NAMESPACE };
  const present = readSlurmConfig(await client.find(RESOURCES.configMap, ref, { signal }));
  const confinement = planConfinement({
    desired: spec.jobConfinement,
    published: present,
    status: cluster.status,
    nodeInfos,
    nodes: known,
    holder: leaseHolder(options),
  });
  const written = Object.assign({}, cluster.spec, {
    jobConfinement: confinement.render,
    sharing: planSharing(spec.sharing, present, cluster.status),
    storageCaches: planStorageCaches(spec.storageCaches, present, cluster.status),
  });
  let planned: PlannedConfig;
  try {
    const rendered = renderConfig(SLURM_CLUSTER_NAME, written, known, leaseHolder(options), options.timeouts);
    const limited = planInactiveLimit(rendered, present, cluster.status);
    const mode = planSubmissionMode(spec.controller, nodeInfos, leaseHolder(options));
    const filtered = withSubmissions(limited, mode, options.timeouts);
    planned = withServices(
      withArchitectures(filtered, spec, planArchitectures(known, nodeInfos)),
      observed,
      present,
    );
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error;
    return { planned: { error: error.message }, confinement };
  }
  const { config } = planned;
  if (isDeepStrictEqual(present, config)) return { planned, confinement };
  const applyOptions = { fieldManager: FIELD_MANAGER, force: true, signal };
  await client.apply(RESOURCES.configMap, slurmConfigObject(SLURM_CLUSTER_NAME, config), applyOptions);
  logger.info("rendered the configuration", { hash: config.hash });
  recordEvent(options, cluster, "ConfigRendered", `configuration ${config.hash} is ready for the controller`);
  return { planned, confinement };
}
