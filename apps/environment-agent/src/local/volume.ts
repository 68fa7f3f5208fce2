/**
 * What a volume claim shows to a pod: a small /opt/cluster-os with one version. It is a read-only file system of its own,
 * because the container runtime would make a read-only bind mount writable.
 */
import { copyFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  environmentPrefix,
  ENVIRONMENTS_ROOT,
  ENVIRONMENTS_RUN_DIRECTORY,
  environmentVolumePath,
  type EnvironmentManifest,
} from "@cluster-os/api";
import { renderVolume } from "@cluster-os/environments/node";
import { isMounted, mount, unmount } from "../drivers/mounts.ts";
import { writeEntries } from "./catalog.ts";

/** A volume is prepared here, so that no pod sees it while it is writable or incomplete. */
const STAGING = `${ENVIRONMENTS_RUN_DIRECTORY}/staging`;
const SOURCE = "cluster-os-environment";

/** The mount points of a volume: its root, and the version in it. */
export function volumeMounts(id: string): readonly [string, string] {
  return [dirname(environmentVolumePath(id)), join(environmentVolumePath(id), "envs", id)];
}

export async function provideVolume({ id, variables }: EnvironmentManifest): Promise<void> {
  if (await isMounted(volumeMounts(id)[1])) return;
  await removeVolume(id);
  await unmount(STAGING);
  // Private, so that unmounting the staged tree leaves its copy alone.
  await mount(
    ["--types", "tmpfs", "--options", "size=1m,mode=0755,nodev,nosuid", "--make-private"],
    SOURCE,
    STAGING,
  );
  try {
    const root = join(STAGING, "root");
    await writeEntries(root, renderVolume(id, variables));
    for (const name of ["run", "activate.sh"])
      await copyFile(join(ENVIRONMENTS_ROOT, name), join(root, name));
    await mount(["--bind", "--make-private"], environmentPrefix(id), join(root, "envs", id));
    await mount(["--options", "remount,ro,nodev,nosuid"], SOURCE, STAGING);
    await mount(["--rbind"], STAGING, dirname(environmentVolumePath(id)));
  } finally {
    await unmount(STAGING);
  }
}

/** Returns false if it is busy. */
export function removeVolume(id: string): Promise<boolean> {
  return unmount(dirname(environmentVolumePath(id)));
}
