import { successor, type EtcdMember } from "../../plan/etcd.ts";
import type { Etcd } from "./etcd.ts";

/** Returns a healthy voter that can take over from the leaving member, or undefined if there is none. */
export async function findSuccessor(
  etcd: Etcd,
  members: readonly EtcdMember[],
  leaving: EtcdMember,
  signal: AbortSignal,
): Promise<EtcdMember | undefined> {
  return successor(members, await healthyMemberIds(etcd, members, signal), leaving);
}

/** Returns the IDs of the members that respond and are healthy. */
export async function healthyMemberIds(
  etcd: Etcd,
  members: readonly EtcdMember[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const ids = await Promise.all(
    members.map(async (member) => ((await etcd.statusOf(member, signal)) ? [member.ID] : [])),
  );
  return new Set(ids.flat());
}

/** Transfers the leadership if `member` is the leader. Call it before stopping anything, to avoid an election. */
export async function moveLeadership(
  etcd: Etcd,
  member: EtcdMember,
  nextLeader: EtcdMember,
  signal: AbortSignal,
): Promise<void> {
  if ((await etcd.statusOf(member, signal))?.leader === member.ID)
    await etcd.transferLeadership(nextLeader, signal);
}

export async function leaveEtcd(
  etcd: Etcd,
  member: EtcdMember,
  nextLeader: EtcdMember,
  signal: AbortSignal,
): Promise<void> {
  // The member may have been re-elected in the meantime.
  await moveLeadership(etcd, member, nextLeader, signal);
  // Send the request to the successor, because a member that removes itself exits before it responds.
  await etcd.at(nextLeader.clientURLs[0] as string).remove(member, signal);
}
