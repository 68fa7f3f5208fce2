import { quantity } from "@cluster-os/std";
import type { Feature, ListedObject } from "../features/feature.ts";
import { SLURM_CLUSTER_NAME, SlurmCluster } from "./slurm-cluster.ts";
import { SlurmToken } from "./slurm-token.ts";
import type { SlurmClusterStatus } from "./schema/status.ts";
import { MANAGED_BY } from "../objects/names.ts";
import {
  slurmConfigName,
  slurmDatabaseLoginName,
  slurmKeysName,
  slurmLeaseName,
  slurmMailLoginName,
} from "./names.ts";
import { slurmOperatorPolicyObjects } from "./operator-policy.ts";
import { placeholderName } from "./placeholder.ts";
import { placeholderPolicyObjects } from "./placeholder-policy.ts";

const NAME = SLURM_CLUSTER_NAME;
const READ = ["get", "list", "watch"];

export const slurmFeature: Feature = {
  name: "slurm",
  definitions: [SlurmCluster, SlurmToken],
  agentRules: (nodeName) => ({
    cluster: [
      {
        apiGroups: [SlurmCluster.group],
        resources: [SlurmCluster.plural],
        resourceNames: [NAME],
        verbs: READ,
      },
    ],
    namespaced: [
      // An admission policy lets only the holder update it.
      {
        apiGroups: ["coordination.k8s.io"],
        resources: ["leases"],
        resourceNames: [slurmLeaseName(NAME)],
        verbs: [...READ, "update"],
      },
      { apiGroups: [""], resources: ["pods"], resourceNames: [placeholderName(nodeName)], verbs: READ },
      { apiGroups: [""], resources: ["configmaps"], resourceNames: [slurmConfigName(NAME)], verbs: READ },
      {
        apiGroups: [""],
        resources: ["secrets"],
        resourceNames: [slurmKeysName(NAME), slurmDatabaseLoginName(NAME), slurmMailLoginName(NAME)],
        verbs: READ,
      },
    ],
  }),
  policies: [...slurmOperatorPolicyObjects(), ...placeholderPolicyObjects()],
  useOf,
};

function useOf(object: ListedObject): string | undefined {
  const { kind, metadata, status } = object as ListedObject & { readonly status?: SlurmClusterStatus };
  const { name, namespace, labels, generation = 1 } = metadata;
  const isOurs = Object.entries(MANAGED_BY).every(([label, value]) => labels?.[label] === value);
  // In any other namespace, a token belongs to a component such as JupyterHub, or the namespace itself counts as use.
  if (kind === SlurmToken.kind)
    return namespace === "default" && !isOurs ? `${kind} ${namespace}/${name}` : undefined;
  const jobs = (status?.jobs?.running ?? 0) + (status?.jobs?.pending ?? 0);
  if (jobs > 0) return `${quantity(jobs, "job")} of SLURM`;
  if (generation > 1) return `the changed spec of ${kind} ${name}`;
  return isOurs ? undefined : `${kind} ${name}`;
}
