/** Fits a backup's UIDs into a cluster that may have assigned some already. A node never changes the UID of an account. */
import { FIRST_UID, LAST_UID, type UidLedger, type UidLedgerEntry } from "@cluster-os/api";

export interface UidChange {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

export interface UidPlan {
  readonly changes: readonly UidChange[];
  /** The entries that the cluster's ledger lacks. */
  readonly added: UidLedger;
}

/** Includes deleted users, who still own files. Planning again after `added` is stored gives the same changes. */
export function planUids(saved: UidLedger, live: UidLedger, localIds: readonly number[] = []): UidPlan {
  const taken = new Set([...live.map(({ uid }) => uid), ...localIds]);
  const used = new Set([...taken, ...saved.map(({ uid }) => uid)]);
  const isLive = ({ name, uid }: UidLedgerEntry): boolean =>
    live.some((one) => one.name === name && one.uid === uid);
  const chosen = new Map<number, UidChange>();
  const added: UidLedgerEntry[] = [];
  for (const entry of saved.toReversed()) {
    const { name, uid: from } = entry;
    const present = isLive(entry) ? entry : [...added, ...live].findLast((one) => one.name === name);
    const to = chosen.get(from)?.to ?? present?.uid ?? (taken.has(from) ? takeUnused(used) : from);
    if (!chosen.has(from)) chosen.set(from, { name, from, to });
    if (!present) added.unshift({ name, uid: to });
  }
  return { changes: [...chosen.values()].filter(({ from, to }) => from !== to).reverse(), added };
}

function takeUnused(used: Set<number>): number {
  let uid = FIRST_UID;
  while (used.has(uid)) uid += 1;
  if (uid > LAST_UID)
    throw new Error("no UID is left for the backup's users; restore into a cluster without users");
  used.add(uid);
  return uid;
}

export function changedUid(uid: number, changes: readonly UidChange[]): number {
  return changes.find(({ from }) => from === uid)?.to ?? uid;
}
