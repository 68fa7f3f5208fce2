import { parseWords } from "../arguments.ts";
import type { Command } from "../command.ts";

export const heal: Command = {
  name: "heal",
  usage: "",
  summary: "remove a network partition",
  details: [],
  async run(args, context) {
    parseWords(args, {});
    await context.lab.heal();
    context.stdout.write("the partition is removed\n");
    return 0;
  },
};
