import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { compareText } from "@cluster-os/std";
import { LabError } from "../lab-error.ts";

/** Returns the path of the Debian tree that the script `build` produces in this checkout. Throws if it is not built. */
export async function findTree(
  repository: string,
  build: string,
  ...args: readonly string[]
): Promise<string> {
  const { exitCode, stdout, stderr } = await execa(join(repository, build), ["--path", ...args], {
    reject: false,
  });
  if (exitCode !== 0) throw new LabError(`${build} --path failed: ${stderr?.trim() ?? ""}`);
  const isBuilt = await stat(stdout.trim()).then(
    () => true,
    () => false,
  );
  if (!isBuilt)
    throw new LabError("a Debian tree of the lab's machines is not built", {
      hint: `build it: ${[build, ...args].join(" ")}`,
    });
  return stdout.trim();
}

/** Kubernetes comes first: it rarely changes, so its layer can be reused. */
const PACKAGES = { kubeadm: ["cluster-os-kubernetes", "cluster-os"], k3s: ["cluster-os-k3s", "cluster-os"] };
const SLURM_PACKAGE = "cluster-os-slurm";

const FEATURE_PREFIX = "cluster-os-";

/** Lists the optional features of this checkout: "storage" for the package cluster-os-storage. */
export async function findFeatures(repository: string): Promise<readonly string[]> {
  const table = join(repository, "tools/deb/packages.ts");
  const { stdout } = await execa(process.execPath, [table, "feature"], { lines: true });
  return stdout.map((name) => name.slice(FEATURE_PREFIX.length));
}

/** Returns the newest build of each package, in installation order. */
export async function findDebs(
  directory: string,
  withSlurm: boolean,
  features: readonly string[] = [],
  kubernetes: keyof typeof PACKAGES = "kubeadm",
): Promise<string[]> {
  const names = (await readdir(directory).catch(() => []))
    // The lab runs x86-64. A cross build puts its packages into the same directory.
    .filter((name) => name.endsWith("_amd64.deb"))
    .sort(compareText);
  return Promise.all(
    [
      ...PACKAGES[kubernetes],
      ...(withSlurm ? [SLURM_PACKAGE] : []),
      ...features.map((name) => FEATURE_PREFIX + name),
    ].map(async (packageName) => {
      const found = names.filter((name) => name.startsWith(`${packageName}_`));
      const dated = await Promise.all(
        found.map(async (name) => ({
          path: join(directory, name),
          mtimeMs: (await stat(join(directory, name))).mtimeMs,
        })),
      );
      const newest = dated.sort((left, right) => right.mtimeMs - left.mtimeMs)[0];
      if (newest === undefined) {
        throw new LabError(`there is no ${packageName} package in ${directory}`, {
          hint: `build the packages: make node${kubernetes === "k3s" ? " KUBERNETES=k3s" : ""}`,
        });
      }
      return newest.path;
    }),
  );
}
