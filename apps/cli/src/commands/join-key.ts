import type { JoinKeyList } from "@cluster-os/api";
import { newJoinKey } from "../cluster/config-file.ts";
import { findServer, waitForServer } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";

export const joinKey: Command = command({
  summary: "generate a join key, or show or rotate the cluster's join keys",
  details: [
    "Without a subcommand, it prints a new key (32 random bytes in base64) for the config file. Nodes with the same join key",
    "form one cluster, so treat it like a password.",
  ],
  run: (_, { stdout, rng }) => stdout.write(`${newJoinKey(rng)}\n`),
  commands: {
    show: {
      summary: "list the cluster's join keys; a node with a retired key needs approval to join",
      run: async (_, context) => context.stdout.write(render(await (await findServer(context)).joinKeys())),
    },
    rotate: {
      summary: "create a new key and retire all others; existing members are not affected",
      run: async (_, context) =>
        context.stdout.write(render(await (await waitForServer(context)).rotateJoinKey())),
    },
  },
});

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
