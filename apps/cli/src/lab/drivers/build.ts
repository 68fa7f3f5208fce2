import { join } from "node:path";
import { treeBuilds } from "@cluster-os/lab";
import { CommandError } from "@cluster-os/std";
import { execa } from "execa";
import type { LabDriver } from "../control.ts";

/** Updates the packages of these features and the machines' Debian root file system. It is fast if they are current. */
export async function buildLab(
  repository: string,
  driver: LabDriver,
  features: readonly string[],
  env: NodeJS.ProcessEnv,
  onStep: (what: string) => void,
): Promise<void> {
  await build(repository, join(repository, "tools/deps/build.sh"), ["--lab", ...features]);
  onStep("the packages are built");
  for (const [script, ...args] of treeBuilds(driver, env))
    await build(repository, join(repository, script), args);
  onStep("the machines' Debian root file system is ready");
}

/** Lets the cache share files with the lab's layers, in the background. A failure only costs disk space. */
export function shareFiles(repository: string): void {
  const script = join(repository, "tools/deps/share-files.ts");
  void execa("nice", [process.execPath, script], { reject: false, stdio: "ignore" });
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
