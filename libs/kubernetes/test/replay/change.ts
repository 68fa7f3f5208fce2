import type { Moment, RecordedChange } from "@cluster-os/simulator";
import type { Etcd } from "../../src/drivers/etcd/etcd.ts";
import type { EtcdMember } from "../../src/plan/etcd.ts";
import type { EtcdNodes } from "./etcd-nodes.ts";

const CALL_MS = 5_000;

/**
 * Applies an etcd membership change as a server would. It skips a change that is already applied, because an earlier response may
 * have been lost. Throws etcd's error if it is rejected. "announce" wipes the node's data and adds it as a learner.
 */
export async function applyChange(
  { kind, rank }: RecordedChange,
  etcd: Etcd,
  nodes: EtcdNodes,
  signal: AbortSignal,
): Promise<void> {
  const members = await etcd.linearizableMembers(signal, CALL_MS);
  const member = members.find((one) => rankOf(one) === rank);
  switch (kind) {
    case "announce":
      await nodes.wipe(rank, [...members.map(rankOf).filter((other) => other !== rank), rank]);
      if (!member) await etcd.addLearner(nodes.peerUrl(rank), signal);
      return;
    case "promote":
      if (!member) throw new Error(`node ${rank} is not a member`);
      if (member.isLearner) await etcd.promote(member, signal);
      return;
    case "remove":
      if (member) await etcd.remove(member, signal);
      return;
    default:
      return kind satisfies never;
  }
}

/** Throws if etcd does not list exactly the members of this moment. */
export function compareMembers(listed: readonly EtcdMember[], { members }: Moment): void {
  const real = listed.map((member) => describe(rankOf(member), member.isLearner));
  const expected = members.map(({ rank, isLearner }) => describe(rank, isLearner));
  const [first, second] = [real, expected].map((names) => names.toSorted().join(", "));
  if (first !== second) throw new Error(`etcd lists ${first} instead of ${second}`);
}

/** Identifies a member by its peer address, because a member that never started has no name. */
function rankOf({ peerURLs: [url = ""] }: EtcdMember): number {
  return Number(new URL(url).hostname.split(".").at(-1));
}

function describe(rank: number, isLearner: boolean): string {
  return isLearner ? `${rank} (learner)` : String(rank);
}
