import { findLabMachine } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import type { LabCommand } from "../control.ts";

export const kill: LabCommand = command({
  summary: "cut the power of machine N",
  details: [
    "The machine stops at once, without flushing its disk or notifying other nodes. Its disk is kept.",
  ],
  args: "N",
  example: "m1",
  async run({ args: [word] }, context) {
    const machine = await findLabMachine(word, context);
    const wasRunning = await machine.isRunning();
    await machine.kill();
    context.stdout.write(
      wasRunning ? `${machine.name} is powered off\n` : `${machine.name} was already off\n`,
    );
  },
});
