import type { Logger } from "@cluster-os/std";
import { hasFreeSpace, membersOutOfSpace } from "../../plan/etcd.ts";
import type { Etcd } from "./etcd.ts";

/**
 * Recovers etcd from a NOSPACE alarm: compacts the history on all members and defragments the local one. Each server does this
 * for its own member. The member is unresponsive meanwhile, but no write is lost, because etcd rejects all writes anyway. The
 * alarm is disarmed once every responding member has free space. If live data fills the quota, the alarm stays, and an
 * administrator must decide what to delete.
 */
export async function reclaimSpace(etcd: Etcd, logger: Logger, signal: AbortSignal): Promise<void> {
  const own = await etcd.status(signal);
  const alarmed = own ? membersOutOfSpace(own) : [];
  if (!own || alarmed.length === 0) return;
  if (!hasFreeSpace(own)) {
    await etcd.compact(own.header.revision, signal);
    const compacted = await etcd.status(signal);
    if (!compacted || !hasFreeSpace(compacted, "dbSizeInUse")) return;
    await etcd.defragment(signal);
    logger.warn("etcd was full; compacted and defragmented it", { bytes: own.dbSize });
  }
  const members = await etcd.members(signal);
  const statuses = await Promise.all(members.map((member) => etcd.statusOf(member, signal)));
  if (!statuses.every((status) => !status || hasFreeSpace(status))) return;
  for (const id of alarmed) await etcd.disarmNoSpaceAlarm(id, signal);
}
