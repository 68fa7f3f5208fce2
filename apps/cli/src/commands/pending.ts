import { findServer } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";

export const pending: Command = command({
  summary: "list the nodes that are waiting for approval",
  details: [
    "Run it on a server. A node needs approval if it has no join key or a retired one, or if admission is `Approve` in the",
    "ClusterConfiguration. Admit it with `approve`. In kubectl, its ClusterNode has the condition Member=False, reason Pending.",
  ],
  flags: OUTPUT,
  async run({ print }, context) {
    const waiting = await (await findServer(context)).pending();
    const rows = waiting.map(({ name, nodeId, appliedAt, isApproved }) => [
      name,
      isApproved ? "approved" : "pending",
      appliedAt,
      nodeId,
    ]);
    const table = renderTable(["NAME", "STATE", "LAST REQUEST", "NODE ID"], rows);
    print(waiting, rows.length === 0 ? "no nodes are waiting for approval" : table);
  },
});
