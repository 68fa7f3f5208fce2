import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import type { Machine } from "@cluster-os/lab";

/** Copies packages from this host into a running machine and installs them with dpkg, which also replaces an equal version. */
export async function installPackages(
  machine: Machine,
  debs: readonly string[],
  ...options: readonly string[]
): Promise<void> {
  const there = debs.map((path) => `/run/${basename(path)}`);
  for (const [at, path] of debs.entries())
    await machine.run(["dd", `of=${there[at]}`, "status=none"], { stdin: await readFile(path) });
  await machine.run(["dpkg", "--force-unsafe-io", ...options, "--install", ...there]);
  await machine.run(["rm", ...there]);
}
