import { findLabMachine } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import type { LabCommand } from "../control.ts";

export const start: LabCommand = command({
  summary: "power on machine N",
  details: ["The machine boots from its existing disk and rejoins the cluster automatically."],
  args: "N",
  example: "m1",
  async run({ args: [word] }, context) {
    const machine = await findLabMachine(word, context);
    const wasRunning = await machine.isRunning();
    await machine.start();
    context.stdout.write(
      wasRunning ? `${machine.name} is already running\n` : `${machine.name} is booting\n`,
    );
  },
});
