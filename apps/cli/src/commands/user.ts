import { command, type Command } from "../command-line/command.ts";
import { SUBCOMMANDS } from "./user/subcommands.ts";

export const user: Command = command({
  summary: "add, list, disable and remove users, and set their passwords",
  details: ["Run it as root on a server. A user has the same account and UID on every node."],
  commands: SUBCOMMANDS,
});
