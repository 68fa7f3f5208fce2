import type { RunLock } from "./lock.ts";
import type { Repository } from "./repository.ts";

/** Less than a week, so that a run that starts a little earlier does not skip it. */
const CHECK_MS = 6.5 * 86_400_000;
const CHECK_PARTS = 12;
const KEEP = ["--keep-within=2d", "--keep-daily=7", "--keep-weekly=5", "--keep-monthly=12"];

/** Checks the repository if that is due, and expires old backups. Nothing is deleted from a damaged repository. */
export async function maintain(
  { run, host }: Repository,
  { record, report, save }: RunLock,
  at: string,
  checkAll: boolean,
): Promise<void> {
  const { damage, lastCheck } = record;
  if (damage && !checkAll) return;
  const isCheckDue = checkAll || !lastCheck || Math.abs(Date.parse(at) - Date.parse(lastCheck.at)) > CHECK_MS;
  const startStep = (step: string): ((line: string) => void) => {
    report(step);
    return (line) => report([step, ...(/[\d.]+% .*/.exec(line) ?? [])].join(": "));
  };
  if (isCheckDue) {
    const part = ((lastCheck?.part ?? 0) % CHECK_PARTS) + 1;
    await run(
      ["check", checkAll ? "--read-data" : `--read-data-subset=${part}/${CHECK_PARTS}`],
      startStep("checking the repository"),
    );
    await save({ lastCheck: { at, part }, damage: undefined });
  }
  // Only a backup of the same cluster and file system replaces another, and an incomplete one never replaces a complete one.
  await run(
    ["forget", `--host=${host}`, "--group-by=host,tags", ...KEEP, ...(isCheckDue ? ["--prune"] : [])],
    startStep("removing expired backups"),
  );
}
