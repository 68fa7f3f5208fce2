/** Repairs a repository. `restic repair snapshots` would leave files with holes that no restore notices, so it only lists them here. */
import { appendFile, mkdtempDisposable, writeFile } from "node:fs/promises";
import { tryProgram } from "@cluster-os/host";
import { BackupError, hasReason } from "../errors.ts";
import { INCOMPLETE_TAG } from "../parts.ts";
import { quotedPatternLine } from "../patterns.ts";
import { CACHE, privateDirectory } from "./connect.ts";
import type { RunLock } from "./lock.ts";
import { CHECK, startStep } from "./maintain.ts";
import type { Repository } from "./repository.ts";

const LOST_FILES = "/var/lib/cluster-os-backup/lost-files";
const NEW_TARGET = "a new target, with cluster-os backup setup";
const BY_HAND = "delete that file from the target, then cluster-os backup repair";

/** restic forgets no snapshot that it cannot read, and frees no data while one exists. Returns warnings. */
export async function removeCorruptSnapshots({ run, snapshots, connection }: Repository): Promise<string[]> {
  // Two runs must each read it twice and get a wrong checksum. A failure to read it proves nothing.
  const [first, second] = [await snapshots("--no-cache"), await snapshots("--no-cache")];
  const corrupt = first.corrupt.filter((id) => second.corrupt.includes(id));
  // Setting the tags stores a snapshot again if this server's cache has it intact.
  for (const { id, tags } of (await snapshots()).snapshots)
    if (corrupt.includes(id)) await run(["tag", `--set=${tags.join()}`, id]);
  const lost = (await snapshots()).corrupt.filter((id) => corrupt.includes(id));
  for (const path of lost.map((id) => `snapshots/${id}`)) {
    const args = ["-c", connection.remove ?? "false", path];
    const { exitCode, stderr } = await tryProgram("bash", args, { env: connection.env });
    if (exitCode !== 0)
      throw new BackupError("Damaged", `cannot delete the corrupt ${path}: ${stderr}`, BY_HAND);
  }
  return lost.map((id) => `deleted the corrupt snapshot ${id.slice(0, 8)}; its backup is incomplete or gone`);
}

/** Afterwards restic knows which data is missing, and the next backup stores it again if a present file has it. */
export async function removeDamagedData({ run }: Repository, lock: RunLock): Promise<void> {
  await run(["repair", "index"], startStep(lock, "rebuilding the index"));
  const packs: string[] = [];
  const onError = (line: string): void =>
    void packs.push(...(/^restic repair packs (.*)/.exec(line)?.[1]?.split(" ") ?? []));
  await run([...CHECK, "--read-data"], startStep(lock, "checking the repository"), { onError }).catch(
    (error: unknown) => {
      if (!hasReason(error, "Damaged")) throw error;
    },
  );
  while (packs.length > 0) {
    // restic leaves a copy of each pack in its working directory.
    await using copies = await mkdtempDisposable(`${CACHE}/packs-`);
    const wrapper = ["env", `--chdir=${copies.path}`];
    await run(["repair", "packs", ...packs.splice(0, 10)], startStep(lock, "saving intact data"), {
      wrapper,
    });
  }
}

/** Removes the files whose data is still missing from the backups that had them, and marks those as incomplete. Returns warnings. */
export async function removeLostFiles(
  repository: Repository,
  lock: RunLock,
  node: string,
): Promise<string[]> {
  const { run } = repository;
  lock.report("removing lost files from older backups");
  using resources = new DisposableStack();
  const patterns = `${await privateDirectory(resources)}/patterns`;
  const first = await findLosses(repository, []);
  if (first.size > 0) await run(["tag", `--add=${INCOMPLETE_TAG}`, ...first.keys()]);
  // restic names the files of equal directories only once, so one round may not find all.
  for (let losses = first; losses.size > 0 && (losses = await findLosses(repository, [])).size > 0;)
    for (const id of losses.keys()) {
      const { heading = "", paths = [] } = (await findLosses(repository, [id])).get(id) ?? {};
      if (paths.length === 0)
        throw new BackupError("Damaged", `restic cannot repair its snapshot ${id}`, NEW_TARGET);
      await appendFile(LOST_FILES, [heading, ...paths.map((path) => `  "${path}"`), ""].join("\n"));
      await writeFile(patterns, Buffer.concat(paths.map(quotedPatternLine)));
      await run(
        paths.includes("/") ? ["forget", id] : ["rewrite", "--forget", `--exclude-file=${patterns}`, id],
      );
    }
  await run(CHECK, startStep(lock, "checking the repository")).catch((error: unknown) => {
    throw hasReason(error, "Damaged") ? new BackupError("Damaged", error.detail, NEW_TARGET) : error;
  });
  return first.size > 0 ? [`older backups have lost files; ${LOST_FILES} on ${node} lists them`] : [];
}

interface Loss {
  readonly heading: string;
  /** As Go quotes them. */
  readonly paths: string[];
}

/** The damaged snapshots among `ids`, or among all, by their short IDs. */
async function findLosses({ run }: Repository, ids: readonly string[]): Promise<Map<string, Loss>> {
  const losses = new Map<string, Loss>();
  let current: Loss = { heading: "", paths: [] };
  await run(["repair", "snapshots", "--dry-run", ...ids], (line) => {
    if (line.startsWith("snapshot ")) current = { heading: line, paths: [] };
    if (/^would (save|delete)/.test(line)) losses.set(current.heading.slice(9, 17), current);
    const path = /^ {2}(?:file|dir) "(.*)": [a-z ]+$/.exec(line)?.[1];
    if (path !== undefined) current.paths.push(path);
  });
  return losses;
}
