import { readdir } from "node:fs/promises";
import { cephLayout, clustersDirectory, type StorageRoots } from "@cluster-os/storage";
import { exists } from "../drivers/files.ts";

/** The fsids of the Ceph clusters of which this node has a monitor's store or an OSD. */
export async function clustersWithData(roots: StorageRoots): Promise<string[]> {
  const directory = clustersDirectory(roots);
  const found: string[] = [];
  for (const fsid of (await exists(directory)) ? (await readdir(directory)).sort() : []) {
    const layout = cephLayout(roots, fsid);
    if ((await exists(layout.data("mon"))) || (await exists(layout.data("osd")))) found.push(fsid);
  }
  return found;
}
