import { describeError } from "@cluster-os/std";
import { waitForServer } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";

export const approve: Command = command({
  summary: "approve nodes that are waiting to join",
  details: [
    "Run it on a server. NODE is a name from `pending`, or the public key of a node that has not tried to join yet.",
    "A name is a fingerprint of the node's key. Before you approve, compare it with the one on the node's own screen.",
    "If one node cannot be approved, the others still are, and the exit code is 1.",
  ],
  args: "NODE...",
  example: "n-k3vq7xw2ma",
  async run({ args }, context) {
    const nodes = new Set(args);
    const server = await waitForServer(context);
    let exitCode = 0;
    for (const node of nodes) {
      try {
        const { name, nodeId } = await server.approve(node);
        context.stdout.write(`${name} is approved (${nodeId}): it joins at its next attempt\n`);
      } catch (error) {
        if (nodes.size === 1) throw error;
        context.stderr.write(`cluster-os: cannot approve ${node}: ${describeError(error)}\n`);
        exitCode = 1;
      }
    }
    return exitCode;
  },
});
