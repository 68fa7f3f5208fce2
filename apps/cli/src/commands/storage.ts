import { access, constants } from "node:fs/promises";
import { STORAGE_AGENT_PATH, STORAGE_REPORT_PATH, STORAGE_STATE_DIRECTORY } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import { command, type Command } from "../command-line/command.ts";
import { addDisk, removeDisk, showDisks } from "./storage/disks.ts";
import { eraseOld } from "./storage/erase-old.ts";
import type { StorageHost } from "./storage/host.ts";
import { lastFlush } from "./storage/last-flush.ts";

const YES = { "--yes": "erase without asking" };

export const storage: Command = command({
  summary: "add this node's disks to shared storage, or remove them",
  details: ["Run it as root on the node that has the disk."],
  commands: {
    "add-disk": diskCommand(addDisk, "use a whole disk", [
      "A disk with data is erased only after confirmation, and the system disk, a disk in use and a backup disk never.",
    ]),
    "remove-disk": diskCommand(removeDisk, "move the data off an added disk, and release it", [
      "Name a dead disk by its ID.",
    ]),
    "erase-old": command({
      summary: "erase this node's data of earlier shared file systems, so that it can store copies again",
      flags: YES,
      run: async ({ flags }, context) => eraseOld(await openHost(context, flags.yes)),
    }),
    "last-flush": lastFlush,
  },
});

function diskCommand(change: typeof addDisk, summary: string, details: readonly string[]): Command {
  return command({
    summary,
    details: [...details, "Without DISK, it lists the disks."],
    args: "[DISK]",
    flags: YES,
    example: "/dev/sdb",
    async run({ args: [disk], flags }, context) {
      const host = await openHost(context, flags.yes);
      await (disk === undefined ? showDisks(host) : change(host, disk));
    },
  });
}

async function openHost(context: Context, isConfirmed = false): Promise<StorageHost> {
  // A checkout must never erase the disks of the developer's computer.
  if (context.lab.isPossible)
    throw new CommandError("this command works on the disks of a node, and must run there", {
      hint: `${context.program} shell m1`,
    });
  await requireAgent();
  return {
    context,
    state: STORAGE_STATE_DIRECTORY,
    reportPath: STORAGE_REPORT_PATH,
    scope: { idDirectory: "/dev/disk/by-id" },
    isConfirmed,
  };
}

async function requireAgent(): Promise<void> {
  await access(STORAGE_AGENT_PATH).catch(() => {
    throw new CommandError("this node has no shared storage", { hint: "install cluster-os-storage" });
  });
  await access(STORAGE_STATE_DIRECTORY, constants.W_OK).catch(() => {
    throw new CommandError("only root may read and change disks", { hint: "the same command with sudo" });
  });
}
