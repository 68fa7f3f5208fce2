import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { compareText } from "@cluster-os/std";
import { LabError } from "../lab-error.ts";

/** A Debian tree of this checkout's recipe; `build` is the script that makes it. */
export async function findTree(
  repository: string,
  build: string,
  ...which: readonly string[]
): Promise<string> {
  const { exitCode, stdout, stderr } = await execa(join(repository, build), ["--path", ...which], {
    reject: false,
  });
  if (exitCode !== 0) throw new LabError(`${build} --path failed: ${stderr?.trim() ?? ""}`);
  const isBuilt = await stat(stdout.trim()).then(
    () => true,
    () => false,
  );
  if (!isBuilt)
    throw new LabError("a Debian tree of the lab's machines is not built", {
      hint: `build it: ${[build, ...which].join(" ")}`,
    });
  return stdout.trim();
}

/** Kubernetes first: it changes seldom, so its layer is used again. */
const PACKAGES = { kubeadm: ["cluster-os-kubernetes", "cluster-os"], k3s: ["cluster-os-k3s", "cluster-os"] };
const SLURM_PACKAGE = "cluster-os-slurm";

const FEATURE_PREFIX = "cluster-os-";

/** The optional features of this checkout: "storage" for the package cluster-os-storage. */
export async function findFeatures(repository: string): Promise<readonly string[]> {
  const table = join(repository, "tools/deb/packages.ts");
  const { stdout } = await execa(process.execPath, [table, "feature"], { lines: true });
  return stdout.map((name) => name.slice(FEATURE_PREFIX.length));
}

/** The newest build of each package, in the order in which to install them. */
export async function findDebs(
  folder: string,
  withSlurm: boolean,
  features: readonly string[] = [],
  kubernetes: keyof typeof PACKAGES = "kubeadm",
): Promise<string[]> {
  const names = (await readdir(folder).catch(() => []))
    .filter((name) => name.endsWith(".deb"))
    .sort(compareText);
  return Promise.all(
    [
      ...PACKAGES[kubernetes],
      ...(withSlurm ? [SLURM_PACKAGE] : []),
      ...features.map((name) => FEATURE_PREFIX + name),
    ].map(async (packageName) => {
      const found = names.filter((name) => name.startsWith(`${packageName}_`));
      const aged = await Promise.all(
        found.map(async (name) => ({
          path: join(folder, name),
          mtimeMs: (await stat(join(folder, name))).mtimeMs,
        })),
      );
      const newest = aged.sort((left, right) => right.mtimeMs - left.mtimeMs)[0];
      if (newest === undefined) {
        throw new LabError(`there is no ${packageName} package in ${folder}`, {
          hint: `build the packages: make node${kubernetes === "k3s" ? " KUBERNETES=k3s" : ""}`,
        });
      }
      return newest.path;
    }),
  );
}
