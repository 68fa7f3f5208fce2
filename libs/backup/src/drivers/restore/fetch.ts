/** Downloads from one restic snapshot, and keeps only what is intact. */
import { join } from "node:path";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { BackupError } from "../../errors.ts";
import { causeOf } from "../../restore/damage.ts";
import { runTool, type Session } from "./session.ts";

const Failure = z.object({ item: z.string(), error: z.object({ message: z.string() }) });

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

/** Also deletes what restic has written of the damaged files, under all their names. */
export async function fetchIntact(
  session: Session,
  args: readonly string[],
  target: string,
  onLine: (line: string) => void,
): Promise<string[]> {
  const damaged = await restoreReadable(session, ["--sparse", ...args], target, onLine);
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
