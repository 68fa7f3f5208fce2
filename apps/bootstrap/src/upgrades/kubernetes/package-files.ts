/** Finds the packages that an upgrade needs, beside the one that the administrator named. */
import { lstat, readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { compareVersions } from "@cluster-os/kubernetes";
import { architectureOf, kubernetesVersionIn } from "../dpkg.ts";
import { describeNodes } from "../nodes.ts";

export interface PackageFiles {
  /** The path of the package for this node's architecture. */
  readonly file: string;
  /** The Kubernetes version that they all contain. */
  readonly version: string;
  /** The paths of the packages for the other architectures, by architecture. */
  readonly others: ReadonlyMap<string, string>;
}

/**
 * Checks `file`, which must be the package `name` for this node, and finds its builds for the cluster's other architectures
 * beside it. `nodes` has the node names of each architecture.
 */
export async function findPackageFiles(
  file: string,
  name: string,
  nodes: ReadonlyMap<string, readonly string[]>,
): Promise<PackageFiles> {
  const own = await architectureOf("/");
  const version = await kubernetesVersionIn(file, name, own);
  const beside = await filesBeside(file);
  const others = new Map<string, string>();
  for (const [architecture, names] of nodes) {
    if (architecture === own) continue;
    const stem = basename(file, ".deb").replace(new RegExp(`_${own}$`), "");
    const other = join(dirname(file), `${stem}_${architecture}.deb`);
    if (!beside.includes(other))
      throw new Error(
        `the package for ${architecture}, the architecture of ${describeNodes(names)}, is missing; copy it to ${other}, with the same owner as ${basename(file)}`,
      );
    const packaged = await kubernetesVersionIn(other, name, architecture);
    if (packaged !== version)
      throw new Error(
        `${other} contains ${packaged}, but ${file} contains ${version}; use packages of one version`,
      );
    others.set(architecture, other);
  }
  return { file, version, others };
}

/** Returns the paths of the newest packages `name` of these minor versions (such as "v1.35") beside `file`, for this node. */
export async function findSteps(
  file: string,
  name: string,
  minors: readonly string[],
): Promise<readonly string[]> {
  if (minors.length === 0) return [];
  const own = await architectureOf("/");
  const found: { readonly path: string; readonly version: string }[] = [];
  for (const path of (await filesBeside(file)).filter((one) => basename(one).startsWith(name)))
    found.push({ path, version: await kubernetesVersionIn(path, name, own).catch(() => "") });
  found.sort((left, right) => compareVersions(right.version, left.version));
  const paths = minors.map((minor) => found.find(({ version }) => version.startsWith(`${minor}.`))?.path);
  const missing = minors.filter((_, at) => paths[at] === undefined);
  if (missing.length > 0)
    throw new Error(
      `Kubernetes upgrades one minor version at a time, and ${dirname(file)} has no ${name} package of ${missing.join(" or ")}; copy the release's packages there, with the same owner as ${basename(file)}`,
    );
  return paths.filter((path) => path !== undefined);
}

/** Lists the packages beside `file` that root or its owner put there. Every node installs them as root, and /tmp is open to all. */
async function filesBeside(file: string): Promise<readonly string[]> {
  const owners = [0, (await stat(file)).uid];
  const paths: string[] = [];
  for (const name of (await readdir(dirname(file))).filter((one) => one.endsWith(".deb"))) {
    const path = join(dirname(file), name);
    if (owners.includes((await lstat(path)).uid)) paths.push(path);
  }
  return paths;
}
