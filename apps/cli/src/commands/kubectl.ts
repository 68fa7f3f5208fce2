import { findServer, kubectlCommand } from "../cluster/kubectl.ts";
import { findSite } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";

export const kubectl: Command = command({
  summary: "run kubectl on a server as the cluster administrator",
  details: [
    "All arguments go to kubectl, and its exit code is returned. File names refer to the server. To use a file from a lab",
    "host, pass it on standard input: `cluster-os kubectl apply -f - < FILE`.",
  ],
  args: "[ARGUMENTS...]",
  example: "get pods --all-namespaces",
  verbatim: "all",
  async run({ args }, context) {
    const { hosts } = await findSite(context);
    const server = await findServer(hosts, context);
    return server.run(kubectlCommand(args));
  },
});
