import { parseWords } from "../../arguments.ts";
import type { LabCommand } from "../control.ts";
import { findLabMachine } from "../../site.ts";

export const kill: LabCommand = {
  name: "kill",
  usage: "N",
  summary: "cut the power of machine N",
  details: [
    "The machine stops at once, without flushing its disk or notifying other nodes. Its disk is kept.",
  ],
  async run(args, context) {
    const { positionals } = parseWords(args, {}, { names: ["N"] });
    const machine = await findLabMachine(positionals[0] ?? "", context);
    const wasRunning = await machine.isRunning();
    await machine.kill();
    context.stdout.write(
      wasRunning ? `${machine.name} is powered off\n` : `${machine.name} was already off\n`,
    );
    return 0;
  },
};
