import { mkdir, rename, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CONFIG_FILE_PATH } from "@cluster-os/config";
import {
  fstab,
  INSTALLED_FILE,
  INSTALLING_FILE,
  partitionPath,
  run,
  withCleanUp,
  type Disk,
  type Layout,
} from "@cluster-os/disks";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { BootMode } from "../choice.ts";
import { progressLines, type Screen } from "../screen.ts";
import type { BootLoader } from "./boot-loader.ts";
import {
  claimDisk,
  formatEsp,
  formatRoot,
  markActive,
  partitionDisk,
  removeClaim,
  runLocked,
  wipeDisk,
} from "./partitions.ts";
import { unpackPayload, type Payload } from "./payload.ts";

export interface Installation {
  readonly disk: Disk;
  readonly layout: Layout;
  readonly payload: Payload;
  readonly configText: string;
  readonly workDirectory: string;
  readonly bootLoader: BootLoader;
  readonly mode: BootMode;
  readonly screen: Screen;
  /** Adds files or packages to the unpacked system, before it can boot. */
  readonly complete: (root: string) => Promise<void>;
}

/** Writes the system to the disk. The order of the steps makes a power cut at any point recoverable. */
export async function writeSystem(installation: Installation): Promise<void> {
  const { disk, layout, payload, configText, workDirectory, bootLoader, mode, screen } = installation;
  await claimDisk(disk);
  screen.show("Erasing the disk");
  await wipeDisk(disk, layout);
  screen.show("Creating partitions");
  await partitionDisk(disk, layout);
  screen.show("Creating file systems");
  const espUuid = await formatEsp(disk, layout);
  screen.log("Created the EFI system partition");
  const rootUuid = await formatRoot(disk, layout, workDirectory);
  screen.log("Created the root file system");

  const root = join(workDirectory, "root");
  const flush = (): Promise<string> => run("sync", ["--file-system", root]);
  await mkdir(root, { recursive: true });
  // noinit_itable leaves the zeroing of inode tables to the installed system, which does it in the background.
  await runLocked(disk, [
    "mount",
    "-t",
    "ext4",
    "-o",
    "noatime,noinit_itable",
    partitionPath(disk.path, layout.root),
    root,
  ]);
  await withCleanUp(
    async () => {
      await unpackPayload(payload, root, progressLines(screen, "Unpacking"));
      await writeFileAtomic(join(root, "etc/fstab"), fstab(rootUuid, espUuid), { mode: 0o644 });
      await writeFileAtomic(join(root, CONFIG_FILE_PATH), configText, { mode: 0o600 });
      await setClockFloor(root, payload.builtAt);
      await installation.complete(root);
      screen.show("Writing everything to the disk");
      await flush();
      await removeClaim(disk);
      if (mode === "bios") await markActive(disk);
      screen.show("Installing the boot loader");
      await bootLoader.install({ disk, layout, root, rootUuid });
      await flush();
      screen.log("Installed the boot loader");
      await rename(join(root, INSTALLING_FILE), join(root, INSTALLED_FILE));
      await flush();
    },
    () => run("umount", ["--recursive", root]),
  );
  screen.log("Marked the installation as finished");
}

/** At boot, systemd moves a clock that is behind the modification time of this file forward to it. */
async function setClockFloor(root: string, time: Date): Promise<void> {
  const path = join(root, "usr/lib/clock-epoch");
  await writeFile(path, "");
  await utimes(path, time, time);
}
