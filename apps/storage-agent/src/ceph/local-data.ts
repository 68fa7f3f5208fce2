import { readdir } from "node:fs/promises";
import { pathExists } from "@cluster-os/std/drivers";
import { cephLayout, clustersDirectory, type StorageRoots } from "@cluster-os/storage";

/** The fsids of the Ceph clusters of which this node has a monitor's store or an OSD. */
export async function clustersWithData(roots: StorageRoots): Promise<string[]> {
  const directory = clustersDirectory(roots);
  const found: string[] = [];
  for (const fsid of (await pathExists(directory)) ? (await readdir(directory)).sort() : []) {
    const layout = cephLayout(roots, fsid);
    if ((await pathExists(layout.data("mon"))) || (await pathExists(layout.data("osd")))) found.push(fsid);
  }
  return found;
}
