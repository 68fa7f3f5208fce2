import type { JoinKeyList } from "@cluster-os/api";
import { parseWords } from "../arguments.ts";
import { newJoinKey } from "../cluster-config.ts";
import { UsageError, type Command } from "../command.ts";
import { renderTable } from "../output/table.ts";
import { findServer, waitForServer } from "../site.ts";

export const joinKey: Command = {
  name: "join-key",
  usage: "[show | rotate]",
  summary: "generate a join key, or show or rotate the cluster's join keys",
  details: [
    "Without a subcommand, it prints a new key (32 random bytes in base64) for the config file. Nodes with the same join key",
    "form one cluster, so treat it like a password.",
    "",
    "show     list the cluster's join keys; a node with a retired key needs approval to join",
    "rotate   create a new key and retire all others; existing members are not affected",
  ],
  async run(args, context) {
    const { positionals } = parseWords(args, {}, { names: ["show"], optional: 1 });
    const [word] = positionals;
    switch (word) {
      case undefined:
        context.stdout.write(`${newJoinKey(context.rng)}\n`);
        return 0;
      case "show":
        context.stdout.write(render(await (await findServer(context)).joinKeys()));
        return 0;
      case "rotate":
        context.stdout.write(render(await (await waitForServer(context)).rotateJoinKey()));
        return 0;
      default:
        throw new UsageError(`unknown subcommand "${word}": expected "show" or "rotate"`);
    }
  },
};

function render(keys: JoinKeyList): string {
  if (keys.length === 0) return "the cluster has no join key, so every new node needs approval\n";
  const rows = keys.map(({ id, joinKey: key, isRetired, isGiven }) => [
    id,
    isRetired ? "retired" : "active",
    isGiven ? "config file" : "cluster",
    key,
  ]);
  return renderTable(["ID", "STATE", "FROM", "JOIN KEY"], rows);
}
