import type { EtcdMemberStatus } from "@cluster-os/kubernetes";

/** The inputs of the check before a revocation. */
export interface RevocationRequest {
  readonly name: string;
  readonly isServer: boolean;
  /** Members of etcd as this server sees them. */
  readonly etcdMembers: readonly EtcdMemberStatus[];
}

/**
 * Returns why a node cannot be revoked now and how to resolve that, or undefined if it can. Revoking a server removes its vote,
 * so a majority of the remaining voters must be healthy, or etcd would lose quorum permanently.
 */
export function planRevocation({ name, isServer, etcdMembers }: RevocationRequest): string | undefined {
  if (!isServer) return undefined;
  const voters = etcdMembers.filter((member) => !member.isLearner);
  if (!voters.some((voter) => voter.name === name)) return undefined;
  const remaining = voters.filter((voter) => voter.name !== name);
  const healthyVoters = remaining.filter(({ healthy }) => healthy);
  if (remaining.length === 0) {
    return `${name} is the only server, so the cluster cannot run without it. Add another server first`;
  }
  if (healthyVoters.length * 2 > remaining.length) return undefined;
  const dead = remaining
    .filter(({ healthy }) => !healthy)
    .map((voter) => voter.name || "a server that never started");
  return (
    `without ${name}, only ${healthyVoters.length} of ${remaining.length} servers would respond, which is not a quorum. Bring ` +
    `${dead.join(" and ")} back, or first revoke the servers that are permanently lost`
  );
}

/**
 * Returns whether etcd's quorum depends on this node, as with one of two voters. Such a member must be removed from etcd before
 * it is cut off from the mesh.
 */
export function isVoteNeeded(name: string, etcdMembers: readonly EtcdMemberStatus[]): boolean {
  const voters = etcdMembers.filter((member) => !member.isLearner);
  const healthyVoters = voters.filter(({ healthy }) => healthy);
  return (
    healthyVoters.some((voter) => voter.name === name) && (healthyVoters.length - 1) * 2 <= voters.length
  );
}
