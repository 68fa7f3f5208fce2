import {
  APPLY_ROLES_ANNOTATION,
  appliesRoles,
  avoidsControlPlane,
  findCondition,
  NODE_ROLES,
  STORAGE_ROLE,
  type ClusterNodeObject,
} from "@cluster-os/api";

/** Explains which of `spec.roles` are not in effect. Other components apply roles; this only compares spec and status. */
export function roleProblems(node: ClusterNodeObject): readonly string[] {
  const wanted = node.spec?.roles ?? [];
  if (wanted.length === 0) return [];
  const { roles = [], conditions = [] } = node.status ?? {};
  const problems: string[] = [];
  const unknown = wanted.filter((role) => !Object.hasOwn(NODE_ROLES, role));
  if (unknown.length > 0)
    problems.push(`unknown roles ${unknown.join(", ")}: use ${Object.keys(NODE_ROLES).join(", ")}`);
  if (wanted.includes(STORAGE_ROLE) && !roles.includes(STORAGE_ROLE))
    problems.push(
      "the node stores no data yet: it needs the package cluster-os-storage and free disk space; see kubectl describe sharedfilesystem",
    );
  if (!wanted.includes(STORAGE_ROLE) && roles.includes(STORAGE_ROLE))
    problems.push("the node keeps its data until other nodes have taken it over");
  if (!appliesRoles(node))
    return [
      ...problems,
      `spec.roles affects only storage until the ClusterNode has the annotation ${APPLY_ROLES_ANNOTATION}=true`,
    ];
  if (wanted.includes("server") && !wanted.includes("worker") && !roles.includes("server"))
    problems.push("the node is not a server: autopilot chooses the servers; give the others the role worker");
  if (avoidsControlPlane(node) && roles.includes("server"))
    problems.push("the node remains a server until autopilot has replaced it; see cluster-os status");
  if (wanted.includes("slurm-worker") && !findCondition(conditions, "SlurmRegistered"))
    problems.push("the node does not run SLURM yet: it needs the package cluster-os-slurm");
  return problems;
}
