import type { Command } from "../command.ts";

export const netboot: Command = {
  name: "netboot",
  usage: "start | status | stop [--for DURATION] [--from SOURCE] [-o json]",
  summary: "install PCs over the network from this node",
  details: [
    "Run it as root on any node. It works beside the LAN's router, and hands out no addresses. A PC with blank disks that",
    "boots from the network installs Cluster-OS, and then waits for `approve`. You must trust the LAN meanwhile.",
    "",
    "start               offer the installer; if it is offered already, set a new end",
    "status              show the end, the address, the offered version and the PCs seen",
    "stop                end the offer and all downloads now",
    "",
    "--for DURATION      start: how long, such as 90m or 2h; at most 24h; default: 1h",
    "--from SOURCE       start: first import the installer from a stick's device, its image, the ISO or a directory",
    "-o, --output json   print JSON",
  ],
  run: async (args, context) => (await import("../netboot/subcommands.ts")).runNetboot(args, context),
};
