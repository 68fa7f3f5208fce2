import type { Logger } from "@cluster-os/std";
import { hasRoom, membersOutOfRoom } from "../../plan/etcd.ts";
import type { Etcd } from "./etcd.ts";

/**
 * Ends that etcd takes no writes since its file has grown to its quota, as far as it grew by what is outdated: all members forget that,
 * and this server's makes its file anew. It answers nobody meanwhile, which costs no write, as there are none. The alarm is taken
 * back once every member that answers has room; each server sees to its own. Where data that is in use fills the quota nothing is done: a
 * person has to say what may go.
 */
export async function makeRoom(etcd: Etcd, logger: Logger, signal: AbortSignal): Promise<void> {
  const own = await etcd.status(signal);
  const alarmed = own ? membersOutOfRoom(own) : [];
  if (!own || alarmed.length === 0) return;
  if (!hasRoom(own)) {
    await etcd.compact(own.header.revision, signal);
    const compacted = await etcd.status(signal);
    if (!compacted || !hasRoom(compacted, "dbSizeInUse")) return;
    await etcd.defragment(signal);
    logger.warn("etcd was full; compacted and defragmented it", { bytes: own.dbSize });
  }
  const members = await etcd.members(signal);
  const answers = await Promise.all(members.map((member) => etcd.statusOf(member, signal)));
  if (!answers.every((status) => !status || hasRoom(status))) return;
  for (const id of alarmed) await etcd.takeAlarmBack(id, signal);
}
