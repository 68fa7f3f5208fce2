import { command, type Command } from "../command-line/command.ts";
import { SUBCOMMANDS } from "./netboot/subcommands.ts";

export const netboot: Command = command({
  summary: "install PCs over the network from this node",
  details: [
    "Run it as root on any node. It works beside the LAN's router, and hands out no addresses. A PC with blank disks that",
    "boots from the network installs Cluster-OS, and then waits for `approve`. You must trust the LAN meanwhile.",
  ],
  commands: SUBCOMMANDS,
});
