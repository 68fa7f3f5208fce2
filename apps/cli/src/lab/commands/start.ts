import { parseWords } from "../../arguments.ts";
import type { LabCommand } from "../control.ts";
import { findLabMachine } from "../../site.ts";

export const start: LabCommand = {
  name: "start",
  usage: "N",
  summary: "power on machine N",
  details: ["The machine boots from its existing disk and rejoins the cluster automatically."],
  async run(args, context) {
    const { positionals } = parseWords(args, {}, { names: ["N"] });
    const machine = await findLabMachine(positionals[0] ?? "", context);
    const wasRunning = await machine.isRunning();
    await machine.start();
    context.stdout.write(
      wasRunning ? `${machine.name} is already running\n` : `${machine.name} is booting\n`,
    );
    return 0;
  },
};
