import { NAMESPACE } from "../objects/names.ts";

/** Name of the operator's Deployment, service account and Lease. */
export const SLURM_OPERATOR_NAME = "slurm-operator";

/** The Kubernetes user of slurm-operator. */
export const SLURM_OPERATOR_USER = `system:serviceaccount:${NAMESPACE}:${SLURM_OPERATOR_NAME}`;

/** Name of the ConfigMap with the rendered configuration of a SlurmCluster. */
export function slurmConfigName(cluster: string): string {
  return `slurm-${cluster}-config`;
}

/** Name of the Secret with a SlurmCluster's keys, for both munge and auth/slurm. */
export function slurmKeysName(cluster: string): string {
  return `slurm-${cluster}-munge`;
}

/**
 * Name of the Secret, of type kubernetes.io/basic-auth, with a SlurmCluster's database login. The
 * administrator creates it.
 */
export function slurmDatabaseLoginName(cluster: string): string {
  return `slurm-${cluster}-database`;
}

/** Name of the optional Secret, of type kubernetes.io/basic-auth, with the login for the mail relay. */
export function slurmMailLoginName(cluster: string): string {
  return `slurm-${cluster}-mail`;
}

/** Name of the Lease that the controller of a SlurmCluster renews. */
export function slurmLeaseName(cluster: string): string {
  return `slurm-${cluster}-controller`;
}

/** TCP port on which nodes replicate the controller's state, on their mesh addresses only. */
export const SLURM_STATE_PORT = 8688;

/** Annotation of a SlurmCluster. Changing its value rotates the keys immediately. */
export const ROTATE_KEYS_ANNOTATION = "cluster-os.dev/rotate-keys";

/**
 * Annotation of a SlurmCluster. It ends the controller epoch that it names, and the next one starts even
 * without a majority of the replicas.
 */
export const RECOVER_EPOCH_ANNOTATION = "cluster-os.dev/recover-epoch";

/** The fixed host name of the controller in slurm.conf. */
export const SLURM_CONTROLLER_ALIAS = "slurmctl";

/** slurmctld's port, which is the default of SlurmctldPort in slurm.conf(5). */
export const SLURM_CONTROLLER_PORT = 6817;

/**
 * The prefix of the reason of drains that were requested through Kubernetes. They are undone when the request
 * is withdrawn.
 */
export const SLURM_REASON_OWNER = "cluster-os:";
