import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { treeBuilds } from "@cluster-os/lab";
import { execa } from "execa";
import { CommandError } from "../command.ts";
import type { LabDriver } from "../machines.ts";

/** The checkout this program runs from; undefined if it was installed as a package. */
export function findRepository(from: string): string | undefined {
  if (existsSync(join(from, "tools/deb/build.ts"))) return from;
  const above = dirname(from);
  return above === from ? undefined : findRepository(above);
}

/** Brings the packages and the machines' Debian tree up to date; takes no time when they are. */
export async function buildLab(
  repository: string,
  driver: LabDriver,
  env: NodeJS.ProcessEnv,
  onStep: (what: string) => void,
): Promise<void> {
  for (const [script, ...args] of treeBuilds(driver, env))
    await build(repository, join(repository, script), args);
  onStep("the machines' Debian root file system is ready");
  await build(repository, process.execPath, [join(repository, "tools/deb/build.ts")]);
  onStep("the packages are built");
}

async function build(repository: string, program: string, args: readonly string[]): Promise<void> {
  // What is built, or the path of it, is of no interest here; what goes wrong, and how far a long build is, is.
  const { failed, shortMessage, cause } = await execa(program, args, {
    cwd: repository,
    reject: false,
    stdin: "ignore",
    stdout: "ignore",
    stderr: "inherit",
  });
  if (failed)
    throw new CommandError(`${shortMessage}; the cause is shown above`, { hint: "make deps", cause });
}
