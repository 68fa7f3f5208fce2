import { parseWords } from "../arguments.ts";
import type { Command } from "../command.ts";
import { waitForServer } from "../site.ts";

export const approve: Command = {
  name: "approve",
  usage: "NODE",
  summary: "approve a node that is waiting to join",
  details: [
    "Run it on a server. NODE is a name from `pending`, or the public key of a node that has not tried to join yet.",
    "Before you approve, compare the public key with the one on the node itself, because names are easy to confuse.",
  ],
  async run(args, context) {
    const { positionals } = parseWords(args, {}, { names: ["NODE"] });
    const { name, nodeId } = await (await waitForServer(context)).approve(positionals[0] ?? "");
    context.stdout.write(`${name} is approved (${nodeId}): it joins at its next attempt\n`);
    return 0;
  },
};
