import { describeError } from "@cluster-os/std";
import { parseWords } from "../arguments.ts";
import type { Command } from "../command.ts";
import { waitForServer } from "../site.ts";

export const approve: Command = {
  name: "approve",
  usage: "NODE...",
  summary: "approve nodes that are waiting to join",
  details: [
    "Run it on a server. NODE is a name from `pending`, or the public key of a node that has not tried to join yet.",
    "A name is a fingerprint of the node's key. Before you approve, compare it with the one on the node's own screen.",
    "If one node cannot be approved, the others still are, and the exit code is 1.",
  ],
  async run(args, context) {
    const names = ["NODE", ...args.map(() => "NODE")];
    const nodes = new Set(parseWords(args, {}, { names, optional: args.length }).positionals);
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
};
