import { command, type Command } from "../command-line/command.ts";
import { SUBCOMMANDS } from "./group/subcommands.ts";

export const group: Command = command({
  summary: "manage groups of users and their project folders",
  details: ["Run it as root on a server. A group has the folder /shared/NAME and a SLURM account."],
  commands: SUBCOMMANDS,
});
