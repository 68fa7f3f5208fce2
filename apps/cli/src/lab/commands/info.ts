import { CommandError } from "@cluster-os/std";
import { findLabMachine } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import type { LabCommand } from "../control.ts";

export const info: LabCommand = command({
  summary: "show the processes, logs and disks of the lab's machines",
  details: [
    "Shows machine N, or all machines. For QEMU machines, it also shows how to connect with SSH and VNC.",
  ],
  args: "[N]",
  example: "m1",
  async run({ args: [word] }, context) {
    const machines =
      word === undefined ? await context.lab.machines() : [await findLabMachine(word, context)];
    if (machines.length === 0) throw new CommandError("the lab is down", { hint: `${context.program} up` });
    for (const machine of machines) {
      context.stdout.write(`${machine.name}\n`);
      for (const { name, value } of await machine.resources())
        context.stdout.write(`  ${`${name}:`.padEnd(11)} ${value}\n`);
    }
  },
});
