import { INCOMPLETE_TAG, PART_PREFIX } from "../parts.ts";
import type { RunLock } from "./lock.ts";
import type { Repository } from "./repository.ts";

/** Less than a week, so that a run that starts a little earlier does not skip it. */
const CHECK_MS = 6.5 * 86_400_000;
const CHECK_PARTS = 12;
const SLICE_BYTES = 64 * 2 ** 30;
/** restic divides the data into at most 256 subsets. */
const MAX_SLICES = 21;
const KEEP = ["--keep-within=2d", "--keep-daily=7", "--keep-weekly=5", "--keep-monthly=12"];
/** A check changes nothing, so it need not lock restores out. The cluster's lock keeps backups and pruning away. */
export const CHECK = ["check", "--no-lock"];

/** Returns a reader of restic's output that adds its progress to the step. */
export function startStep({ report }: RunLock, step: string): (line: string) => void {
  report(step);
  return (line) => report([step, ...(/[\d.]+% .*/.exec(line) ?? [])].join(": "));
}

/** Checks the repository if that is due, and expires old backups. Nothing is deleted from a damaged repository. */
export async function maintain(
  repository: Repository,
  lock: RunLock,
  at: string,
  checkAll: boolean,
): Promise<void> {
  const { run, host } = repository;
  const { damage, lastCheck } = lock.record;
  if (damage && !checkAll) return;
  const checked = { at, part: ((lastCheck?.part ?? 0) % CHECK_PARTS) + 1 };
  if (checkAll) {
    await run([...CHECK, "--read-data"], startStep(lock, "checking the repository"));
    await lock.save({ lastCheck: checked, damage: undefined, isPruneDue: true });
  } else if (!lastCheck || Math.abs(Date.parse(at) - Date.parse(lastCheck.at)) > CHECK_MS) {
    await checkInSlices(repository, lock, checked.part);
    await lock.save({ lastCheck: checked, checking: undefined, isPruneDue: true });
  }
  const { snapshots, backups, isWhole } = await repository.snapshots();
  // A restore can have found damage meanwhile. It holds no lock between parts, and its backup must outlast it.
  if (!isWhole || lock.record.damage || (lock.record.restore && !lock.record.restore.result)) return;
  const onLine = startStep(lock, "removing expired backups");
  // Retention sees only a backup's last snapshot, which must therefore show that a part is lost or incomplete.
  const marked = snapshots.filter(({ tags }) => tags.includes(INCOMPLETE_TAG)).map(({ id }) => id);
  const unmarked = backups.filter(
    ({ id, isOwn, isComplete }) => isOwn && !isComplete && !marked.includes(id),
  );
  if (unmarked.length > 0) await run(["tag", `--add=${INCOMPLETE_TAG}`, ...unmarked.map(({ id }) => id)]);
  // Only a backup of the same cluster and file system replaces another, and an incomplete one never replaces a complete one.
  await run(["forget", `--host=${host}`, "--group-by=host,tags", ...KEEP]);
  await removeUnusedParts(repository, lock);
  if (!lock.record.isPruneDue) return;
  await run(["prune"], onLine);
  await lock.save({ isPruneDue: undefined });
}

/** The next run continues with the slice that was interrupted. */
async function checkInSlices({ run }: Repository, lock: RunLock, part: number): Promise<void> {
  const bytes = (lock.record.lastSuccess?.bytes ?? 0) / CHECK_PARTS;
  const fresh = { done: 0, of: Math.min(MAX_SLICES, 1 + Math.floor(bytes / SLICE_BYTES)) };
  for (let { done, of } = lock.record.checking ?? fresh; done < of; done++) {
    const subset = `--read-data-subset=${part + CHECK_PARTS * done}/${CHECK_PARTS * of}`;
    await run([...CHECK, subset], startStep(lock, `checking the repository (${done + 1} of ${of})`));
    await lock.save({ checking: { done: done + 1, of } });
  }
}

export async function removeUnusedParts({ run, snapshots, host }: Repository, lock: RunLock): Promise<void> {
  const listing = await snapshots();
  const used = new Set([
    ...listing.backups.flatMap(({ parts }) => parts.map(({ id }) => id.slice(0, 12))),
    ...(lock.record.unfinished?.parts ?? []),
  ]);
  const unused = listing.snapshots
    .filter(({ id, hostname }) => hostname === `${PART_PREFIX}${host}` && !used.has(id.slice(0, 12)))
    .map(({ id }) => id);
  if (unused.length > 0 && listing.isWhole) await run(["forget", ...unused]);
}
