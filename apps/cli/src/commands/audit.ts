import {
  clusterIdOf,
  describeAuditEvent,
  openGenesis,
  verifyAudit,
  type AuditPayload,
} from "@cluster-os/admission";
import { quantity } from "@cluster-os/std";
import { parseFormat, parseWords } from "../arguments.ts";
import { CommandError, UsageError, type Command, type Context } from "../command.ts";
import { renderTable } from "../output/table.ts";
import { findServer } from "../site.ts";

export const audit: Command = {
  name: "audit",
  usage: "[verify] [-o json]",
  summary: "show or verify the log of admissions, removals, role changes and key rotations",
  details: [
    "Run it on a server. Each entry is signed with the cluster's authority key and contains the hash of the previous entry.",
    "",
    "verify              check every entry, and compare the last one with what the members know;",
    "                    exits with 1 and names the first entry that is modified or missing",
    "-o, --output json   print JSON",
  ],
  async run(args, context) {
    const { positionals, values } = parseWords(
      args,
      { output: { type: "string", short: "o" } },
      { names: ["verify"], optional: 1 },
    );
    const [word] = positionals;
    if (word !== undefined && word !== "verify")
      throw new UsageError(`unknown subcommand "${word}": expected "verify"`);
    const format = parseFormat(values.output);
    const result = await examine(context);
    if (word === "verify") {
      if (!result.isWhole) throw new CommandError(`entry ${result.brokenAt} is broken: ${result.reason}`);
      context.stdout.write(
        `the audit log is intact: ${quantity(result.entries.length, "entry", "entries")}, back to the genesis record\n`,
      );
      return 0;
    }
    const { entries } = result;
    if (format === "json") context.stdout.write(`${JSON.stringify(entries.map(plain), undefined, 2)}\n`);
    else context.stdout.write(renderTable(["NO", "TIME", "EVENT", "BY"], entries.map(row)));
    if (!result.isWhole)
      context.stderr.write(`cluster-os: entry ${result.brokenAt} is broken: ${result.reason}\n`);
    return result.isWhole ? 0 : 1;
  },
};

async function examine(context: Context) {
  const api = await findServer(context);
  const { clusterId } = await api.status();
  const { genesis, entries, head } = await api.audit();
  const record = bytesOf(genesis);
  // Another cluster's log proves nothing about this one.
  if (clusterIdOf(record) !== clusterId)
    throw new CommandError(
      `the audit log belongs to cluster ${clusterIdOf(record)}, but this node is in ${clusterId ?? "no cluster"}`,
    );
  const log = entries.map((entry) => (entry === null ? undefined : bytesOf(entry)));
  return verifyAudit(openGenesis(record), log, head === undefined ? undefined : bytesOf(head));
}

function bytesOf(base64: string): Uint8Array {
  return new Uint8Array(Buffer.from(base64, "base64"));
}

function row({ sequence, at, event, by }: AuditPayload): string[] {
  return [String(sequence), new Date(at).toISOString(), describeAuditEvent(event), by];
}

function plain({ sequence, at, by, event }: AuditPayload) {
  return { sequence, at: new Date(at).toISOString(), by, ...event };
}
