/**
 * The time and the peak memory of a backup and a restore, for some local files and for ten times as many.
 *
 *     node --conditions=@cluster-os/source bench/src/backup-scale.ts [--files 100000]
 *
 * It needs root, `make node`, and 9 GiB and two million inodes in /var/tmp, but no lab. The target is SFTP on loopback. Prints Markdown.
 */
import { mkdtemp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { readArguments } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { markdownTable } from "./markdown.ts";

const REPOSITORY = join(import.meta.dirname, "../..");
const SUITES = join(REPOSITORY, "libs/backup/test/sandbox");
const STEPS = { backup: "First backup, with its check", unchanged: "Unchanged backup", restore: "Restore" };
type Result = Record<string, { readonly seconds: number; readonly peakMib: number }>;

async function run(count: number): Promise<Result> {
  const pathOf = async (tool: string): Promise<string> =>
    (await execa(join(REPOSITORY, "tools", tool, "build.sh"), ["--path"])).stdout;
  const scratch = await mkdtemp("/var/tmp/bench-backup-");
  try {
    await writeFile(join(scratch, "count"), String(count));
    const args = [
      await pathOf("root-tree"),
      process.execPath,
      await pathOf("kube"),
      `${SUITES}/scale.suite.ts`,
      scratch,
    ];
    await execa(`${SUITES}/sandbox.sh`, args);
    return JSON.parse(await readFile(join(scratch, "result.json"), "utf8")) as Result;
  } finally {
    await execa("rm", ["-rf", "--one-file-system", scratch]);
  }
}

const { values } = readArguments({ options: { files: { type: "string", default: "100000" } } });
const files = Number(values.files);
if (!Number.isInteger(files) || files < 1)
  throw new Error(`--files must be 1 or more, not "${values.files}"`);
const results = [await run(files), await run(10 * files)];
const rows = Object.entries(STEPS).map(([step, title]) => {
  const [few = 0, many = 0] = results.map((result) => result[step]?.seconds);
  const peaks = results.map((result) => result[step]?.peakMib.toFixed(0) ?? "");
  return [title, few.toFixed(1), many.toFixed(1), (many / few).toFixed(1), ...peaks];
});
const counts = (unit: string): string[] => [files, 10 * files].map((count) => `${count} files (${unit})`);
console.log(markdownTable(["Step", ...counts("s"), "Ratio (at most 11)", ...counts("MiB")], rows));
