import { existsSync } from "node:fs";
import { readlink, stat } from "node:fs/promises";
import { directoryChanged } from "@cluster-os/host";
import { readTextIfExists } from "@cluster-os/std/drivers";
import type { Packages } from "../host.ts";

const DPKG = "/var/lib/dpkg";
/** Written by upgrade-node. */
const PHASE_FILE = "/var/lib/cluster-os/upgrade-attempt-1/phase";
const BUSY_PHASES = ["preparing", "installing", "rebooting", "trial", "rolling-back", "returning"];

export const systemPackages: Packages = {
  changed: directoryChanged(DPKG, (name) => name === "status"),
  stamp: async () => {
    const { ino, mtimeMs } = await stat(`${DPKG}/status`);
    return `${ino} ${mtimeMs}`;
  },
  isUpgrading: async () => BUSY_PHASES.includes((await readTextIfExists(PHASE_FILE))?.trim() ?? ""),
  hasFuseClient: () => existsSync("/usr/bin/ceph-fuse"),
  isReplaced: async (pid, program) => {
    try {
      return (await readlink(`/proc/${pid}/exe`)) === `${program} (deleted)`;
    } catch (error) {
      if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
      throw error;
    }
  },
};
