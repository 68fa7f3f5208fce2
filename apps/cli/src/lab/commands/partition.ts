import { UsageError } from "@cluster-os/std";
import { findLabMachine } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import type { LabCommand, LabContext } from "../control.ts";

export const partition: LabCommand = command({
  summary: "split the lab's network into isolated groups",
  details: [
    "Separate groups with | and machines with commas: `partition 'm1|m2,m3'` isolates m1. Machines that you do not name",
    "form one more group. A new partition replaces the current one, and `heal` removes it.",
  ],
  args: "A|B",
  example: "'m1|m2,m3'",
  async run({ args: [word] }, context) {
    const groups = await parseGroups(word, context);
    await context.lab.partition(groups);
    const shown = groups.map((group) => group.map((number) => `m${number}`).join(" ")).join(" | ");
    context.stdout.write(`the network is split: ${shown}\n`);
  },
});

async function parseGroups(text: string, context: LabContext): Promise<readonly (readonly number[])[]> {
  const groups = await Promise.all(
    text.split("|").map(async (group) => {
      const words = group.split(",").map((word) => word.trim());
      const machines = await Promise.all(words.map((word) => findLabMachine(word, context)));
      return machines.map(({ number }) => number);
    }),
  );
  const named = groups.flat();
  const twice = named.find((number, at) => named.indexOf(number) !== at);
  if (twice !== undefined) throw new UsageError(`m${twice} is in two groups; name each machine only once`);
  return groups;
}
