/** The ConfigMap that records every UID and GID that was ever assigned, so that none is reused. */
export const UID_LEDGER_CONFIG_MAP = "user-ids";
export const UID_LEDGER_KEY = "uids";

export interface UidLedgerEntry {
  readonly name: string;
  readonly uid: number;
}

/** Oldest first. If a name has had several UIDs, its last entry is the one that counts. */
export type UidLedger = readonly UidLedgerEntry[];

/** Reads lines of `name:uid`. Throws on any other line, because skipping it could release a UID. */
export function parseUidLedger(text: string): UidLedger {
  return text.split("\n").flatMap((line, at) => {
    if (line.trim() === "") return [];
    const [, name, uid] = /^([^\s:]+):([0-9]{1,10})$/.exec(line.trim()) ?? [];
    if (name === undefined)
      throw new Error(
        `cannot read line ${at + 1} of the ConfigMap ${UID_LEDGER_CONFIG_MAP}; write it as name:uid`,
      );
    return { name, uid: Number(uid) };
  });
}

export function formatUidLedger(ledger: UidLedger): string {
  return ledger.map(({ name, uid }) => `${name}:${uid}\n`).join("");
}

/** A group's name in the ledger. Each user has a GID equal to the UID, so users and groups share one range. */
export function groupLedgerName(group: string): string {
  return `@${group}`;
}

export function isGroupLedgerName(name: string): boolean {
  return name.startsWith("@");
}

export function describeLedgerName(name: string): string {
  return isGroupLedgerName(name) ? `the group ${name.slice(1)}` : `the user ${name}`;
}

/** Why a group cannot choose this GID. Users and groups share one range of IDs. */
export function gidConflict(ledger: UidLedger, group: string, gid: number): string | undefined {
  const own = groupLedgerName(group);
  const other = ledger.find(({ name, uid }) => uid === gid && name !== own);
  if (other) return `${describeLedgerName(other.name)} has or had the ID ${gid}, so choose another gid`;
  const former = ledger.findLast(({ name }) => name === own)?.uid ?? gid;
  return former === gid
    ? undefined
    : `the files of ${group} have the GID ${former}, so keep it or choose another name`;
}
