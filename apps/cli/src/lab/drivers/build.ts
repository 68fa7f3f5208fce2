import { join } from "node:path";
import { treeBuilds } from "@cluster-os/lab";
import { CommandError } from "@cluster-os/std";
import { execa } from "execa";
import type { LabDriver } from "../control.ts";

/** Updates the packages and the machines' Debian root file system. It is fast if they are current. */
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
  // Standard output has only the artifact's path. Errors and progress go to standard error.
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
