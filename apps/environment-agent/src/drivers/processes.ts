import { environmentPrefix } from "@cluster-os/api";
import { listDirectory } from "@cluster-os/std/drivers";
import { execa } from "execa";

const TIMEOUT_MS = 20_000;

/**
 * Those of the versions that a process has mapped, or names in its environment. A child process reads /proc, because the
 * read blocks for a process that waits for a stalled file system. Every version then counts as used.
 */
export async function versionsInUse(ids: readonly string[]): Promise<ReadonlySet<string>> {
  if (ids.length === 0) return new Set();
  const pids = (await listDirectory("/proc")).filter((name) => /^\d+$/.test(name));
  const options = [
    "--text",
    "--only-matching",
    "--no-filename",
    "--no-messages",
    "--fixed-strings",
    "--file=-",
  ];
  const { stdout, exitCode } = await execa(
    "grep",
    [...options, ...pids.flatMap((pid) => [`${pid}/environ`, `${pid}/maps`])],
    {
      cwd: "/proc",
      env: { LC_ALL: "C" },
      input: ids.map(environmentPrefix).join("\n"),
      timeout: TIMEOUT_MS,
      killSignal: "SIGKILL",
      reject: false,
    },
  );
  return new Set(ids.filter((id) => exitCode === undefined || stdout.includes(id)));
}
