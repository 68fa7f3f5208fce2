import { UsageError } from "@cluster-os/std";
import { findLabMachine } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import type { LabCommand } from "../control.ts";

const LOGIN_SHELL = ["/bin/bash", "--login"];

export const shell: LabCommand = command({
  summary: "open a shell on lab node N or on the laptop, or run a command there",
  details: [
    "N is m2, 2, a node's name or laptop. Standard input and output are the command's; the exit code is its own.",
    "laptop is a computer on the lab's LAN that is not a node. It runs this host's programs and sees this host's files.",
  ],
  args: "N [-- COMMAND...]",
  choices: ["laptop"],
  example: "m1 -- sinfo",
  async run({ args: [word], rest }, context) {
    if (rest?.length === 0) throw new UsageError("the command after -- is missing");
    if (word === "laptop") return context.lab.runOnLaptop(rest ?? LOGIN_SHELL);
    const machine = await findLabMachine(word, context);
    return machine.run(rest ?? LOGIN_SHELL);
  },
});
