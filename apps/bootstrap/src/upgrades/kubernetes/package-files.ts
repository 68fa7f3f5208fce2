import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { architectureOf, kubernetesVersionIn } from "../dpkg.ts";
import { describeNodes } from "../nodes.ts";

export interface PackageFiles {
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
  const others = new Map<string, string>();
  for (const [architecture, names] of nodes) {
    if (architecture === own) continue;
    const stem = basename(file, ".deb").replace(new RegExp(`_${own}$`), "");
    const other = join(dirname(file), `${stem}_${architecture}.deb`);
    if (!existsSync(other))
      throw new Error(
        `the package for ${architecture}, the architecture of ${describeNodes(names)}, is missing; copy it to ${other}`,
      );
    const packaged = await kubernetesVersionIn(other, name, architecture);
    if (packaged !== version)
      throw new Error(
        `${other} contains ${packaged}, but ${file} contains ${version}; use packages of one version`,
      );
    others.set(architecture, other);
  }
  return { version, others };
}
