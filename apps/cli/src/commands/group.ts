import type { Command } from "../command.ts";
import { runSubcommand } from "../subcommand.ts";
import { SUBCOMMANDS } from "./group/subcommands.ts";

export const group: Command = {
  name: "group",
  usage:
    "add | list | add-member | remove-member | quota | remove [NAME] [USER...] [--quota SIZE] [--no-wait] [-o json]",
  summary: "manage groups of users and their project folders",
  details: [
    "Run it as root on a server. A group has the folder /shared/NAME and a SLURM account.",
    "",
    "add NAME [USER...]          create a group; a name that was removed gets its old GID and files",
    "list                        show all groups",
    "add-member NAME USER...     add members",
    "remove-member NAME USER...  remove members; their files stay in the folder",
    "quota NAME SIZE             limit the folder's size, or lift the limit with none",
    "remove NAME                 remove the group and its memberships; the files are kept",
    "",
    "--quota SIZE                add: the size limit of the folder, for example 100Gi",
    "--no-wait                   do not wait up to two minutes for the nodes that are up",
    "-o, --output json           print JSON",
  ],
  run: (args, context) => runSubcommand(SUBCOMMANDS, args, context),
};
