/** Restores everything into a cluster whose operators and agents keep running. */
import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import {
  ClusterUser,
  describeLedgerName,
  isGroupLedgerName,
  userNameOf,
  type ClusterUserObject,
  type RestoreRequest,
} from "@cluster-os/api";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { describeError, quantity } from "@cluster-os/std";
import { imagesOf, kindOf, titleOf, type ClusterState } from "../../state/format.ts";
import { ACCOUNTING_DATA, restoreAccounting } from "./accounting.ts";
import {
  headingOf,
  namedBackup,
  partsOf,
  predecessorBackup,
  requestedBackup,
  type Backup,
  type Choice,
} from "../../restore/choose.ts";
import {
  download,
  measure,
  moveIntoPlace,
  readState,
  requireSpace,
  sizeText,
  stageImages,
} from "./download.ts";
import { planObjects, restoreObjects, type PlannedObject } from "./objects.ts";
import type { Adjustments } from "../../restore/plan-objects.ts";
import { gapsOf, overlaps, type Size } from "../../parts.ts";
import type { Omissions, Session } from "./session.ts";
import { readUidPlan, reserveUids } from "./uid-ledger.ts";
import { Workspace } from "./workspace.ts";

const USER_TREES: readonly string[] = ["home", "shared", "volumes"];
/** The hub's database is left out. It is in use, and holds only sessions and the records of servers. */
const TREES: readonly string[] = [...USER_TREES, "system/environments"];
const EVERYTHING = { directory: ".", entries: [...TREES, ACCOUNTING_DATA] };
const MAX_LISTED = 12;

/**
 * Returns what could not be restored. Files come before objects: until its user or volume exists, a directory has no quota and no
 * writer, and an environment finds its image.
 */
export async function restoreCluster(session: Session, choice: Choice): Promise<readonly string[]> {
  const request = await planClusterRestore(session, choice);
  if (session.handOver) return session.handOver(request).then(() => []);
  const { damaged, problems } = await runClusterRestore(session, choice.backups, request);
  return [...damaged, ...problems];
}

async function planClusterRestore(session: Session, choice: Choice): Promise<RestoreRequest> {
  await using workspace = await Workspace.open(session.root, "cluster");
  const { unfinished } = workspace;
  const backup = namedBackup(choice, unfinished) ?? predecessorBackup(choice);
  session.progress.statusLines(["reading the backup"]);
  const { state } = await readState(session, backup, choice.backups);
  const size = await measure(session, { backup, ...EVERYTHING });
  if (backup.id !== unfinished && choice.ignoreSpace !== true) await requireSpace(session, size);
  const adjustments = await readAdjustments(session, state);
  const objects = await planObjects(session, state, adjustments);
  const hasFiles = backup.id === unfinished && workspace.isDone("place");
  const occupied = hasFiles ? [] : await listOccupied(session);
  const hasDatabase = !hasFiles || existsSync(join(workspace.files, ACCOUNTING_DATA));
  const plan = describePlan({ state, size, objects, adjustments, occupied, hasDatabase });
  await session.approve([headingOf(backup, unfinished), ...plan], true);
  return { backup: backup.id };
}

export async function runClusterRestore(
  session: Session,
  backups: readonly Backup[],
  request: RestoreRequest,
): Promise<Omissions> {
  const { call, progress } = session;
  await using workspace = await Workspace.open(session.root, "cluster");
  const backup = requestedBackup(backups, request.backup);
  const { state, from } = await readState(session, backup, backups);
  const uids = await call("reserve the UIDs", (client) => reserveUids(client, state));
  await workspace.start(backup.id);
  const damaged = await download(session, workspace, { backup, ...EVERYTHING }, { uids, backups });
  if (from !== backup)
    damaged.push(`the Kubernetes objects are damaged; those of backup ${from.id.slice(0, 8)} were restored`);
  await workspace.once("place", async () => {
    for (const tree of TREES) await moveIntoPlace(session, join(workspace.files, tree), tree, true);
    progress.step("restored the files");
  });
  const problems: string[] = [];
  const record = (error: unknown): void => void problems.push(describeError(error));
  if (imagesOf(state.items).length > 0)
    damaged.push(...((await stageImages(session, from).catch(record)) ?? []));
  const database = join(session.layout.files, ACCOUNTING_DATA);
  const hasLoss =
    workspace.damaged.some((path) => path.startsWith(database)) ||
    gapsOf(partsOf(backup)).some((gap) => overlaps(gap, ACCOUNTING_DATA));
  if (hasLoss) damaged.push("the accounting database is damaged, and was not restored");
  else await restoreAccounting(session, workspace, backup, uids).catch(record);
  const adjustments = await readAdjustments(session, state);
  const objects = await planObjects(session, state, adjustments);
  const rejected = await restoreObjects(session, objects, { ...adjustments, uids });
  progress.step(`restored ${objects.length - rejected.length} of ${quantity(objects.length, "object")}`);
  problems.push(...rejected);
  if (problems.length === 0) await workspace.remove();
  return { damaged, problems };
}

function readAdjustments({ call }: Session, state: ClusterState): Promise<Adjustments> {
  return call("read the users", async (client) => {
    const { items } = await client.list(resourceOfDefinition<ClusterUserObject>(ClusterUser));
    return {
      uids: (await readUidPlan(client, state)).changes,
      administrators: items.filter(({ spec }) => spec?.admin).map(userNameOf),
      nextJobId: state.nextJobId,
    };
  });
}

async function listOccupied({ root }: Session): Promise<readonly string[]> {
  const lists = USER_TREES.map(async (tree) =>
    (await readdir(join(root, tree))).map((name) => JSON.stringify(join(tree, name))),
  );
  return (await Promise.all(lists)).flat();
}

interface Plan {
  readonly state: ClusterState;
  readonly size: Size;
  readonly objects: readonly PlannedObject[];
  readonly adjustments: Adjustments;
  /** The entries at the top of the present homes, /shared and volumes. */
  readonly occupied: readonly string[];
  /** False once the accounting database is in place, or known to be absent. */
  readonly hasDatabase: boolean;
}

function describePlan({ state, size, objects, adjustments, occupied, hasDatabase }: Plan): readonly string[] {
  const count = (kind: string): number => objects.filter(({ saved }) => kindOf(saved) === kind).length;
  const titles = (action: PlannedObject["action"]): readonly string[] =>
    objects.filter((one) => one.action === action).map(({ saved }) => titleOf(saved));
  const section = (heading: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [heading, ...lines.map((line) => `  ${line}`)];
  const more = occupied.length > MAX_LISTED ? ` and ${occupied.length - MAX_LISTED} more` : "";
  return [
    `  ${sizeText(size)}`,
    `  ${quantity(count("ClusterUser"), "user")}, ${quantity(count("PersistentVolume"), "volume")}, ` +
      `${quantity(count("SoftwareEnvironment"), "environment")}, ${quantity(imagesOf(state.items).length, "imported image")}`,
    `  ${quantity(titles("create").length, "new Kubernetes object")}`,
    ...section("Replaced by the backup's version:", [
      ...(occupied.length > 0
        ? [`files of the same name in ${occupied.slice(0, MAX_LISTED).join(", ")}${more}`]
        : []),
      ...(hasDatabase && count("SlurmCluster") > 0 ? ["the managed accounting database"] : []),
      ...titles("replace"),
    ]),
    ...section("Kept, although the backup differs:", titles("keep")),
    ...section("Notes:", [
      ...adjustments.uids.map(({ name, from, to }) =>
        isGroupLedgerName(name)
          ? `The GID of ${describeLedgerName(name)} is ${to} here instead of ${from}. Files and ACLs follow.`
          : `${name} has UID ${to} here instead of ${from}. Files, ACLs and job records follow.`,
      ),
      ...adjustments.administrators.map(
        (name) => `The administrator ${name} keeps the present password and keys.`,
      ),
      ...objects.flatMap(({ notes }) => notes),
    ]),
  ];
}
