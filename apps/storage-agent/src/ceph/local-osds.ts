import { glob } from "node:fs/promises";
import { dirname } from "node:path";
import { readTextIfExists } from "@cluster-os/std/drivers";
import type { CephLayout } from "@cluster-os/storage";

export interface LocalOsd {
  readonly directory: string;
  readonly id: number;
  readonly uuid: string;
}

/** The OSDs on this node, including those on added disks, according to the files that ceph-osd writes. */
export async function listLocalOsds(layout: CephLayout): Promise<LocalOsd[]> {
  const osds: LocalOsd[] = [];
  for await (const path of glob(`${layout.cluster}/**/whoami`)) {
    const directory = dirname(path);
    const uuid = (await readTextIfExists(`${directory}/fsid`))?.trim();
    if (uuid !== undefined) osds.push({ directory, uuid, id: Number(await readTextIfExists(path)) });
  }
  return osds;
}
