import { command } from "../../command-line/command.ts";
import type { LabCommand } from "../control.ts";

export const heal: LabCommand = command({
  summary: "remove a network partition",
  async run(_, context) {
    await context.lab.heal();
    context.stdout.write("the partition is removed\n");
  },
});
