import { rm, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { hasReason } from "../../errors.ts";
import { overlaps } from "../../parts.ts";
import { reportedPatternLine } from "../../patterns.ts";
import { olderBackups, partsOf, type Backup } from "../../restore/choose.ts";
import type { Damaged } from "../../restore/damage.ts";
import { fetchIntact } from "./fetch.ts";
import type { Session } from "./session.ts";
import type { Workspace } from "./workspace.ts";

const Restored = z.object({ message_type: z.literal("verbose_status"), item: z.string() });

/** Backups share their data, so only a download shows whether an older one has a file whole. */
export async function findWhole(
  session: Session,
  workspace: Workspace,
  backup: Backup,
  backups: readonly Backup[],
): Promise<Damaged[]> {
  const [target, patterns] = [workspace.path("trial"), workspace.path("patterns")];
  const found = new Map<string, Backup | undefined>(
    workspace.damaged.toSorted().map((path) => [path, undefined]),
  );
  for (const older of found.size > 0 ? olderBackups(backups, backup) : [])
    for (const part of partsOf(older)) {
      const wanted = [...found.keys()].filter(
        (path) => !found.get(path) && overlaps(part, relative(session.layout.files, path)),
      );
      if (wanted.length === 0) continue;
      session.progress.statusLines([`looking for the damaged files in backup ${older.id.slice(0, 8)}`]);
      await rm(target, { recursive: true, force: true });
      await writeFile(patterns, wanted.map(reportedPatternLine));
      const restored = new Set<string>();
      const onLine = (line: string): void => {
        const { item = "" } = parseJson(Restored, line) ?? {};
        if (found.has(item)) restored.add(item);
      };
      const args = [part.id, "--verbose=2", `--include-file=${patterns}`];
      const damaged = await fetchIntact(session, args, target, onLine).catch((error: unknown) => {
        if (!hasReason(error, "Damaged", "Failed")) throw error;
        return wanted;
      });
      for (const path of damaged)
        for (let name = path; name !== "/"; name = join(name, "..")) restored.delete(name);
      for (const path of wanted) if (restored.has(path)) found.set(path, older);
    }
  return [...found].map(([path, wholeIn]) => ({ path, wholeIn }));
}
