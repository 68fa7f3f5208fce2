import { parseWords, splitAtDashes } from "../../arguments.ts";
import { UsageError } from "../../command.ts";
import type { LabCommand } from "../control.ts";
import { findLabMachine } from "../../site.ts";

const LOGIN_SHELL = ["/bin/bash", "--login"];

export const shell: LabCommand = {
  name: "shell",
  usage: "N|laptop [-- COMMAND...]",
  summary: "open a shell on lab node N or on the laptop, or run a command there",
  details: [
    "N is m2, 2 or a node's name. Standard input and output are the command's; the exit code is its own.",
    "laptop is a computer on the lab's LAN that is not a node. It runs this host's programs and sees this host's files.",
  ],
  async run(args, context) {
    const { before, after } = splitAtDashes(args);
    const { positionals } = parseWords(before, {}, { names: ["N"] });
    if (after?.length === 0) throw new UsageError("the command after -- is missing");
    if (positionals[0] === "laptop") return context.lab.runOnLaptop(after ?? LOGIN_SHELL);
    const machine = await findLabMachine(positionals[0] ?? "", context);
    return machine.run(after ?? LOGIN_SHELL);
  },
};
