/** Downloads from one restic snapshot, and keeps only what is intact. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { BackupError } from "../../errors.ts";
import { reportedPatternLine } from "../../patterns.ts";
import { causeOf } from "../../restore/damage.ts";
import { privateDirectory } from "../connect.ts";
import { runTool, type Restic, type Session } from "./session.ts";

const Failure = z.object({ item: z.string(), error: z.object({ message: z.string() }) });
/** The blobs that the index lacks. A check walks all backups, so its result serves every part. */
const unindexed = new WeakMap<Restic, Set<string>>();

/** Runs `restic restore`. Returns the paths in the snapshot that it could not read, and rejects after any other error. */
export async function restoreReadable(
  { restic }: Session,
  args: readonly string[],
  target: string,
  onLine: (line: string) => void,
): Promise<string[]> {
  const items = new Set<string>();
  const examples: Partial<Record<ReturnType<typeof causeOf>, string>> = {};
  let hasFinished = false;
  const onError = (line: string): void => {
    const failure = parseJson(Failure, line);
    if (!failure) return;
    items.add(failure.item);
    examples[causeOf(failure.error.message, target)] ??= failure.error.message;
  };
  const readLine = (line: string): void => {
    hasFinished ||= line.startsWith('{"message_type":"summary"');
    onLine(line);
  };
  await restic(["restore", "--json", ...args, `--target=${target}`], readLine, { onError }).catch(
    (error: unknown) => {
      if (examples.other) throw new BackupError("Failed", `cannot download the files: ${examples.other}`);
      if (!hasFinished || !examples.damage) throw error;
    },
  );
  return [...items];
}

/** Also deletes what restic has written of the damaged files, under all their names. `args` are `ID[:DIRECTORY]` and what to include. */
export async function fetchIntact(
  session: Session,
  args: readonly string[],
  target: string,
  onLine: (line: string) => void,
): Promise<string[]> {
  const fetch = (...more: string[]): Promise<string[]> =>
    restoreReadable(session, ["--sparse", ...args, ...more], target, onLine);
  const damaged = await fetch().catch(async (error: unknown) => {
    // restic downloads nothing if the index lacks the data of one file.
    const blob = /Unknown blob (\w{64})/.exec(String(error))?.[1];
    if (!blob) throw error;
    const lost = await findUnindexed(session, args[0] ?? "", blob);
    using resources = new DisposableStack();
    const patterns = `${await privateDirectory(resources)}/patterns`;
    await writeFile(patterns, lost.map((path) => `!${reportedPatternLine(path)}`).join(""));
    return [...lost, ...(await fetch(`--include-file=${patterns}`))];
  });
  if (damaged.length === 0) return [];
  const program = join(session.libexec, "storage-restore");
  const output = await runTool(
    "delete the damaged files",
    program,
    ["withhold", target],
    JSON.stringify(damaged),
  );
  return z.array(z.string()).parse(JSON.parse(output));
}

/** The files whose data the index lacks, as it does `blob`. `restic repair snapshots` would name those of equal directories only once. */
async function findUnindexed({ restic }: Session, source: string, blob: string): Promise<string[]> {
  const [[id, directory = ""], output] = [source.split(":"), [] as string[]];
  const blobs = unindexed.get(restic) ?? new Set<string>();
  const onError = (line: string): void =>
    line.match(/\w{64}(?= not found in index$)/)?.forEach((one) => blobs.add(one));
  if (!blobs.has(blob))
    await restic(["check", "--no-lock"], () => {}, { onError }).catch((error: unknown) => {
      if (!blobs.has(blob)) throw error;
    });
  unindexed.set(restic, blobs);
  const find = ["find", "--json", `--snapshot=${id}`, "--blob"];
  for (const rest = [...blobs]; rest.length > 0;)
    await restic([...find, ...rest.splice(0, 10_000)], (line) => void output.push(line));
  // restic prints its warnings into the JSON.
  const paths = output.join().match(/(?<="path":)"(\\.|[^"\\])*"/g) ?? [];
  return [...new Set(paths.map((text) => String(JSON.parse(text))))].flatMap((path) =>
    path.startsWith(`${directory}/`) ? [path.slice(directory.length)] : [],
  );
}
