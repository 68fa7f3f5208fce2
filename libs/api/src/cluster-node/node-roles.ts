/** The names that `ClusterNode.spec.roles` understands, with their meaning. */
export const NODE_ROLES = {
  server: "May run the Kubernetes control plane. Autopilot still chooses the servers.",
  worker: "Without `server` in the list: stays out of the control plane, like `controlPlane: never`.",
  "slurm-worker": "Runs SLURM jobs. Without it, running jobs finish and no new ones start.",
  "slurm-controller": "May run slurmctld and store a replica of its state.",
  storage: "Holds data of the shared file system. Nodes without it still mount the file system.",
} as const;
export type NodeRoleName = keyof typeof NODE_ROLES;

/** Roles that a non-empty `spec.roles` must name for the node to get them. */
export type WorkloadRole = Exclude<NodeRoleName, "server" | "worker">;

/**
 * Annotation of a ClusterNode, with the value "true", that puts `spec.roles` into effect for SLURM and the control plane.
 * Release 0.1.0 stored the field and ignored it, so a stored list must not move work after an upgrade. The servers set
 * the annotation on every ClusterNode that has no list.
 */
export const APPLY_ROLES_ANNOTATION = "cluster-os.dev/apply-roles";

/** The parts of a ClusterNode that determine which roles it should have. */
export interface WithRoles {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> | undefined };
  readonly spec?: { readonly roles?: readonly string[] | undefined } | undefined;
}

export function appliesRoles({ metadata }: WithRoles): boolean {
  return metadata?.annotations?.[APPLY_ROLES_ANNOTATION] === "true";
}

/** Whether `spec.roles` allows the node to have a role. An empty list allows all. */
export function wantsRole(node: WithRoles, role: WorkloadRole): boolean {
  const roles = node.spec?.roles ?? [];
  // No cluster had shared storage while the field was ignored.
  if (role !== "storage" && !appliesRoles(node)) return true;
  return roles.length === 0 || roles.includes(role);
}

/** Only an explicit `worker` opts out: a list of workload roles on every node must not shrink the control plane. */
export function avoidsControlPlane(node: WithRoles): boolean {
  const roles = node.spec?.roles ?? [];
  return appliesRoles(node) && roles.includes("worker") && !roles.includes("server");
}
