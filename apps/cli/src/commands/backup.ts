import { Server } from "../cluster/server.ts";
import { command, type Command } from "../command-line/command.ts";
import { restore } from "./backup/restore.ts";
import { runService } from "./backup/service.ts";
import { setup } from "./backup/setup.ts";
import { snapshot } from "./backup/snapshot.ts";
import { list, now, repair, restic, status } from "./backup/subcommands.ts";

const SUBCOMMANDS = { setup, now, list, status, restore, repair, snapshot, restic, run: runService };

export const backup: Command = command({
  summary: "back up the cluster to a disk, SFTP or S3, and restore it",
  details: ["Run it as root on a server."],
  commands: Object.fromEntries(Object.entries(SUBCOMMANDS).map(([name, one]) => [name, forwarding(one)])),
});

/** Runs the command on a lab's server, because a checkout must not use the disks of the developer's computer. */
function forwarding(local: Command): Command {
  return {
    ...local,
    async run(input, context) {
      if (!context.lab.isPossible) return local.run?.(input, context);
      return (await Server.find(context)).host.run(["cluster-os", ...input.argv]);
    },
  };
}
