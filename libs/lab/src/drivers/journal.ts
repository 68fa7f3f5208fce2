import { runProgram, type ExecOptions, type ExecResult } from "./enter.ts";

/** Reads the journal of a powered-off machine with the host's journalctl. */
export async function readJournalOf(
  directory: string,
  args: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  const path = process.env["PATH"] ?? "/usr/sbin:/usr/bin:/sbin:/bin";
  return runProgram("the host", "journalctl", [`--directory=${directory}`, ...args], {
    ...options,
    env: { PATH: path },
  });
}
