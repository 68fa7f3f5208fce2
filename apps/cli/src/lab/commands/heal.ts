import { parseWords } from "../../arguments.ts";
import type { LabCommand } from "../control.ts";

export const heal: LabCommand = {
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
