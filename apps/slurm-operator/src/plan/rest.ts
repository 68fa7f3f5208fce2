import type { SlurmClusterObject } from "@cluster-os/api";

/** The SlurmCluster as the operator applies it: JupyterHub submits jobs through the REST API. The stored spec is not changed. */
export function withRestForJupyter(
  cluster: SlurmClusterObject | undefined,
  hasJupyterHub: boolean,
): SlurmClusterObject | undefined {
  if (!cluster || !hasJupyterHub) return cluster;
  return { ...cluster, spec: Object.assign({}, cluster.spec, { rest: { enabled: true } }) };
}
