import { mkdir, rename, rm, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { run } from "@cluster-os/disks";
import { messageOf } from "../error.ts";
import { hasRoomForInstaller } from "../network-boot.ts";
import type { Screen } from "../screen.ts";
import type { Payload } from "./payload.ts";

/** `cluster-os netboot` moves the files from here to shared storage. */
export const KEPT_LIVE_DIRECTORY = "/var/lib/cluster-os-installer/live";

/** Copies the stick's /live to the new system. The node works without it, so a failure is only reported. */
export async function keepLiveFiles(root: string, payload: Payload, screen: Screen): Promise<void> {
  const { bavail, bsize } = await statfs(root);
  if (!hasRoomForInstaller(bavail * bsize, payload.bytes)) {
    screen.log("The disk is too small to keep the installer for network boot");
    return;
  }
  screen.show("Copying the installer, for network boot");
  const directory = join(root, KEPT_LIVE_DIRECTORY);
  const draft = `${directory}.new`;
  try {
    await mkdir(dirname(directory), { recursive: true });
    await run("cp", [
      "--recursive",
      "--no-preserve=mode",
      "--no-target-directory",
      dirname(payload.path),
      draft,
    ]);
    await rename(draft, directory);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    screen.show(`Warning: the installer was not copied (${messageOf(error)}).`);
  }
}
