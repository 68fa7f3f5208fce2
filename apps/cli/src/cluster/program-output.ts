import { CommandError } from "@cluster-os/std";
import type { Captured } from "./hosts.ts";

/** The output of a program that succeeded. Otherwise throws "cannot WHAT" with the last line of its error output. */
export function outputOf(what: string, { exitCode, stdout, stderr }: Captured, program: string): string {
  if (exitCode === 0) return stdout;
  const reason = stderr.trim().split("\n").at(-1) ?? "";
  const hint = /permission denied/i.test(reason) ? "run the command as root" : `${program} status`;
  throw new CommandError(`cannot ${what}: ${reason}`, { hint });
}
