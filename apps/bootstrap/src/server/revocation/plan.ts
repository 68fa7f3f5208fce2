import type { EtcdMemberStatus } from "@cluster-os/kubernetes";

/** What is looked at before a node is revoked. */
export interface RevocationRequest {
  readonly name: string;
  readonly isServer: boolean;
  /** Members of etcd as this server sees them. */
  readonly etcdMembers: readonly EtcdMemberStatus[];
}

/**
 * Why a node must not be revoked now, with the way out; undefined if it may. A server takes its vote with it: the voters
 * that stay must have a living majority among them, or nothing could ever be decided again.
 */
export function planRevocation({ name, isServer, etcdMembers }: RevocationRequest): string | undefined {
  if (!isServer) return undefined;
  const voters = etcdMembers.filter((member) => !member.isLearner);
  if (!voters.some((voter) => voter.name === name)) return undefined;
  const staying = voters.filter((voter) => voter.name !== name);
  const living = staying.filter(({ healthy }) => healthy);
  if (staying.length === 0) {
    return `${name} is the only server, so the cluster cannot run without it. Add another server first`;
  }
  if (living.length * 2 > staying.length) return undefined;
  const dead = staying
    .filter(({ healthy }) => !healthy)
    .map((voter) => voter.name || "a server that never started");
  return (
    `without ${name}, only ${living.length} of ${staying.length} servers would respond, which is not a quorum. Bring ` +
    `${dead.join(" and ")} back, or first revoke the servers that are permanently lost`
  );
}

/** Whether etcd has its majority only with this node's vote, as with one of two: once out of the mesh, it could not be voted out. */
export function isVoteNeeded(name: string, etcdMembers: readonly EtcdMemberStatus[]): boolean {
  const voters = etcdMembers.filter((member) => !member.isLearner);
  const living = voters.filter(({ healthy }) => healthy);
  return living.some((voter) => voter.name === name) && (living.length - 1) * 2 <= voters.length;
}
