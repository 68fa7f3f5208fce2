import type { Command } from "../command.ts";
import { findServer, kubectlCommand } from "../kubectl.ts";
import { findSite } from "../site.ts";

export const kubectl: Command = {
  name: "kubectl",
  usage: "ARGUMENTS...",
  summary: "run kubectl on a server as the cluster administrator",
  details: [
    "All arguments go to kubectl, and its exit code is returned. File names refer to the server. To use a file from a lab",
    "host, pass it on standard input: `cluster-os kubectl apply -f - < FILE`.",
  ],
  async run(args, context) {
    const { hosts } = await findSite(context);
    const server = await findServer(hosts, context);
    return server.run(kubectlCommand(args));
  },
};
