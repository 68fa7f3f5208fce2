import {
  ClusterUserSpecSchema,
  describeLedgerName,
  FIRST_UID,
  gidConflict,
  groupLedgerName,
  isFromSlurmCluster,
  LAST_UID,
  MAX_GROUPS,
  UserName,
  userNameOf,
  type AccountsNodeStatus,
  type ClusterGroupObject,
  type ClusterUserObject,
  type UidLedger,
  type UidLedgerEntry,
} from "@cluster-os/api";

/** Why a user or a group is not ready. */
export interface Rejection {
  readonly reason: string;
  readonly message: string;
}

export interface AssignInput {
  readonly users: readonly ClusterUserObject[];
  readonly groups?: readonly ClusterGroupObject[];
  /** The entries of SlurmCluster.spec.users. */
  readonly slurmUsers: readonly UidLedgerEntry[];
  readonly ledger: UidLedger;
  /** The nodes' reports, by node name. */
  readonly reports: ReadonlyMap<string, AccountsNodeStatus>;
}

export interface Assignment {
  /** The UID of each login name that has an account. */
  readonly uids: ReadonlyMap<string, number>;
  /** The ClusterUser of each login name. */
  readonly owners: ReadonlyMap<string, ClusterUserObject>;
  /** The ClusterUsers without an account, by object name. */
  readonly rejections: ReadonlyMap<string, Rejection>;
  /** The GID of each group, and why the others have none. */
  readonly gids: ReadonlyMap<string, number>;
  readonly groupRejections: ReadonlyMap<string, Rejection>;
  /** Must be stored before any of these UIDs is published. */
  readonly ledger: UidLedger;
}

/** Gives each user a UID and each group a GID. Those who have one go first, and automatic IDs last, so that they take no other's. */
export function assignUids({ users, groups = [], slurmUsers, ledger, reports }: AssignInput): Assignment {
  const rejections = new Map<string, Rejection>();
  const owners = new Map<string, ClusterUserObject>();
  for (const user of users.toSorted(bySeniority)) {
    const rejection = rejectionOfName(user, owners.get(userNameOf(user)), groups);
    if (rejection) rejections.set(user.metadata.name, rejection);
    else owners.set(userNameOf(user), user);
  }
  const table = new UidTable(ledger, reports);
  const claim = (name: string, uid: number, conflict = table.currentConflict(name, uid)): void => {
    const owner = owners.get(name);
    if (conflict === undefined) table.assign(name, uid);
    else if (owner) rejections.set(owner.metadata.name, { reason: "UidConflict", message: conflict });
  };
  const own = [...owners].filter(([, user]) => !isFromSlurmCluster(user));
  for (const [name, { status }] of own) if (status?.uid !== undefined) claim(name, status.uid);
  for (const { metadata, status } of groups)
    if (status?.gid !== undefined && table.currentConflict(metadata.name, status.gid) === undefined)
      table.assignGroup(metadata.name, status.gid);
  // As on the nodes, an entry of spec.users may take any UID that no current user or group has.
  for (const { name, uid } of slurmUsers) if (!table.uids.has(name)) claim(name, uid);
  const waiting = () =>
    own.filter(([name, user]) => !table.uids.has(name) && !rejections.has(user.metadata.name));
  for (const [name, { spec }] of waiting()) {
    const uid = spec?.uid ?? table.formerUid(name);
    if (uid !== undefined)
      claim(name, uid, table.currentConflict(name, uid) ?? table.formerConflict(name, uid));
  }
  const groupRejections = new Map<string, Rejection>();
  const assignGids = (some: readonly ClusterGroupObject[]): void => {
    for (const {
      metadata: { name },
      spec,
    } of some.toSorted((left, right) => (left.metadata.name < right.metadata.name ? -1 : 1))) {
      const rejection = table.gids.has(name) ? undefined : assignGid(name, spec?.gid, table);
      if (rejection) groupRejections.set(name, rejection);
    }
  };
  assignGids(groups.filter(({ spec }) => spec?.gid !== undefined));
  for (const [name, { metadata }] of waiting()) {
    const uid = table.unusedUid();
    const message = `all UIDs from ${FIRST_UID} to ${LAST_UID} have been used; add the user again with a lower uid`;
    if (uid === undefined) rejections.set(metadata.name, { reason: "NoUidLeft", message });
    else table.assign(name, uid);
  }
  assignGids(groups.filter(({ spec }) => spec?.gid === undefined));
  return { uids: table.uids, owners, rejections, gids: table.gids, groupRejections, ledger: table.ledger };
}

function assignGid(group: string, chosen: number | undefined, table: UidTable): Rejection | undefined {
  // The nodes keep a removed user's account, and with it a group of the same name.
  if (table.formerUid(group) !== undefined)
    return {
      reason: "NameConflict",
      message: "a user has or had this name; remove the group, and choose another name",
    };
  if (table.gids.size >= MAX_GROUPS)
    return { reason: "TooManyGroups", message: `a cluster can have ${MAX_GROUPS} groups; remove one` };
  const conflict = chosen === undefined ? undefined : gidConflict(table.ledger, group, chosen);
  if (conflict !== undefined)
    return { reason: "GidConflict", message: `${conflict}; remove the group, and add it again` };
  const gid = chosen ?? table.formerGid(group) ?? table.unusedUid();
  if (gid === undefined)
    return {
      reason: "NoGidLeft",
      message: `all IDs from ${FIRST_UID} to ${LAST_UID} have been used; use the name of a removed group`,
    };
  table.assignGroup(group, gid);
  return undefined;
}

function bySeniority(left: ClusterUserObject, right: ClusterUserObject): number {
  const keyOf = ({ metadata, status }: ClusterUserObject): string =>
    `${status?.uid === undefined ? 1 : 0} ${metadata.creationTimestamp ?? ""} ${metadata.name}`;
  return keyOf(left) < keyOf(right) ? -1 : 1;
}

function rejectionOfName(
  user: ClusterUserObject,
  owner: ClusterUserObject | undefined,
  groups: readonly ClusterGroupObject[],
): Rejection | undefined {
  if (owner) {
    const message = `the login name ${userNameOf(user)} belongs to the ClusterUser ${owner.metadata.name}; delete one of the two`;
    return { reason: "NameConflict", message };
  }
  // A user who has an account keeps it, even if a later release reserves the name.
  if (user.status?.uid !== undefined) return undefined;
  if (groups.some(({ metadata, status }) => metadata.name === userNameOf(user) && status?.gid !== undefined))
    return { reason: "NameConflict", message: "a group has this name; remove the user or the group" };
  const error =
    UserName.safeParse(userNameOf(user)).error ?? ClusterUserSpecSchema.safeParse(user.spec ?? {}).error;
  return error && { reason: "InvalidSpec", message: error.issues.map(({ message }) => message).join("; ") };
}

/** The UIDs of the past, and those assigned so far in this pass. */
class UidTable {
  readonly uids = new Map<string, number>();
  readonly gids = new Map<string, number>();
  readonly #holders = new Map<number, string>();
  readonly #reports: AssignInput["reports"];
  readonly #used: Set<number>;
  #ledger: UidLedgerEntry[];
  #next = FIRST_UID;

  constructor(ledger: UidLedger, reports: AssignInput["reports"]) {
    // Nodes remember the accounts that were created after the snapshot from which a cluster was restored.
    const keyOf = ({ name, uid }: UidLedgerEntry): string => `${name}:${uid}`;
    const known = new Set(ledger.map(keyOf));
    const retained = [...reports.values()].flatMap((report) => report.retained ?? []);
    const learned = new Map(retained.filter((one) => !known.has(keyOf(one))).map((one) => [keyOf(one), one]));
    this.#ledger = [...learned.values(), ...ledger];
    this.#reports = reports;
    const localIds = [...reports.values()].flatMap((report) => report.localIds ?? []);
    this.#used = new Set([...this.#ledger.map(({ uid }) => uid), ...localIds]);
  }

  get ledger(): UidLedger {
    return this.#ledger;
  }

  assign(name: string, uid: number): void {
    this.uids.set(name, uid);
    this.#holders.set(uid, `the user ${name}`);
    this.#record(name, uid);
  }

  assignGroup(name: string, gid: number): void {
    this.gids.set(name, gid);
    this.#holders.set(gid, `the group ${name}`);
    this.#record(groupLedgerName(name), gid);
  }

  #record(name: string, uid: number): void {
    this.#used.add(uid);
    if (this.formerUid(name) === uid) return;
    this.#ledger = [
      ...this.#ledger.filter((entry) => entry.name !== name || entry.uid !== uid),
      { name, uid },
    ];
  }

  formerUid(name: string): number | undefined {
    return this.#ledger.findLast((entry) => entry.name === name)?.uid;
  }

  /** Undefined also if another name has had that ID, which a restored snapshot can cause. */
  formerGid(group: string): number | undefined {
    const own = groupLedgerName(group);
    const gid = this.formerUid(own);
    return this.#ledger.some(({ name, uid }) => uid === gid && name !== own) ? undefined : gid;
  }

  unusedUid(): number | undefined {
    while (this.#used.has(this.#next)) this.#next += 1;
    return this.#next <= LAST_UID ? this.#next : undefined;
  }

  currentConflict(name: string, uid: number): string | undefined {
    const holder = this.#holders.get(uid);
    if (holder === undefined) return undefined;
    return `uid ${uid} belongs to ${holder}; remove ${name}, and add it again with another uid`;
  }

  formerConflict(name: string, uid: number): string | undefined {
    const holders = this.#ledger.filter((entry) => entry.uid === uid).map((entry) => entry.name);
    if (holders.length > 0 && !holders.includes(name))
      return `uid ${uid} belonged to ${holders.map(describeLedgerName).join(", ")}, who may still own files; remove ${name}, and add it again without a uid`;
    if (uid === this.formerUid(name)) return undefined;
    for (const [node, { retained = [] }] of this.#reports) {
      const old = retained.find((account) => account.name === name && account.uid !== uid);
      if (old)
        return `${name} has an account with uid ${old.uid} on ${node}; remove the user and add it again without a uid, or run "userdel ${name}" on every node and change the owner of the files`;
    }
    return undefined;
  }
}
