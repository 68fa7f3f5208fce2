import {
  clusterIdOf,
  describeAuditEvent,
  openGenesis,
  verifyAudit,
  type AuditPayload,
} from "@cluster-os/admission";
import { quantity, CommandError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import { findServer } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";

const verify: Command = command({
  summary: "check every entry, and compare the last one with what the members know",
  details: ["Run it on a server. It exits with 1 and names the first entry that is modified or missing."],
  async run(_, context) {
    const result = await examine(context);
    if (!result.isWhole) throw new CommandError(`entry ${result.brokenAt} is broken: ${result.reason}`);
    const count = quantity(result.entries.length, "entry", "entries");
    context.stdout.write(`the audit log is intact: ${count}, back to the genesis record\n`);
  },
});

export const audit: Command = command({
  summary: "show or verify the log of admissions, removals, role changes and key rotations",
  details: [
    "Run it on a server. Each entry is signed with the cluster's authority key and contains the hash of the previous entry.",
  ],
  flags: OUTPUT,
  commands: { verify },
  async run({ print }, context) {
    const result = await examine(context);
    print(result.entries.map(plain), renderTable(["NO", "TIME", "EVENT", "BY"], result.entries.map(row)));
    if (!result.isWhole) throw new CommandError(`entry ${result.brokenAt} is broken: ${result.reason}`);
  },
});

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
