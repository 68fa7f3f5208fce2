import { parseFormat, parseWords } from "../arguments.ts";
import type { Command } from "../command.ts";
import { renderTable } from "../output/table.ts";
import { findServer } from "../site.ts";

export const pending: Command = {
  name: "pending",
  usage: "[-o json]",
  summary: "list the nodes that are waiting for approval",
  details: [
    "Run it on a server. A node needs approval if it has no join key or a retired one, or if admission is `Approve` in the",
    "ClusterConfiguration. Admit it with `approve`. In kubectl, its ClusterNode has the condition Member=False, reason Pending.",
    "",
    "-o, --output json   print JSON",
  ],
  async run(args, context) {
    const { values } = parseWords(args, { output: { type: "string", short: "o" } });
    const format = parseFormat(values.output);
    const waiting = await (await findServer(context)).pending();
    if (format === "json") context.stdout.write(`${JSON.stringify(waiting, undefined, 2)}\n`);
    else if (waiting.length === 0) context.stdout.write("no nodes are waiting for approval\n");
    else {
      const rows = waiting.map(({ name, nodeId, appliedAt, isApproved }) => [
        name,
        isApproved ? "approved" : "pending",
        appliedAt,
        nodeId,
      ]);
      context.stdout.write(renderTable(["NAME", "STATE", "LAST REQUEST", "NODE ID"], rows));
    }
    return 0;
  },
};
