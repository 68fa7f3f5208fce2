import type { DoctorReport } from "@cluster-os/api";
import { parseFormat, parseWords } from "../arguments.ts";
import type { Command, Context } from "../command.ts";
import { advise } from "../doctor/advice.ts";
import { diagnose } from "../doctor/diagnose.ts";
import { finding } from "../doctor/catalogue.ts";
import type { HostFacts } from "../doctor/facts.ts";
import { gatherFacts, unread } from "../doctor/gather.ts";
import { renderReport } from "../doctor/render.ts";
import { findLabMachine, findSite } from "../site.ts";
import type { Host } from "../hosts.ts";

export const doctor: Command = {
  name: "doctor",
  usage: "[N] [-o json]",
  summary: "diagnose problems and show how to fix them",
  details: [
    "On a node, it checks that node. In a lab, it checks all machines, or machine N. It changes nothing. Some checks need root.",
    "It also opens TCP connections to the other nodes, to find firewalls that block cluster traffic.",
    "Exits with 1 if it finds a problem, but not for advice. docs/reference/doctor.md explains every finding.",
    "",
    "-o, --output json   print JSON",
  ],
  async run(args, context) {
    const { values, positionals } = parseWords(
      args,
      { output: { type: "string", short: "o" } },
      { names: ["N"], optional: 1 },
    );
    const format = parseFormat(values.output);
    const hosts = await choose(positionals[0], context);
    const gathered = await Promise.all(hosts.map((host) => gather(host, context)));
    const all = gathered.filter((facts) => facts !== undefined);
    const reports = hosts.map(({ name }, at) => report(name, gathered[at], all));
    context.stdout.write(
      format === "json" ? `${JSON.stringify(reports, undefined, 2)}\n` : renderReport(reports),
    );
    return reports.some(({ findings }) => findings.length > 0) ? 1 : 0;
  },
};

async function choose(word: string | undefined, context: Context): Promise<readonly Host[]> {
  if (word !== undefined) return [await findLabMachine(word, context)];
  const { hosts } = await findSite(context);
  return hosts;
}

/** Returns undefined for a lab machine that is powered off. */
async function gather(host: Host, { clock, pollMs }: Context): Promise<HostFacts | undefined> {
  if (!(await host.isRunning())) return undefined;
  return gatherFacts(host, { nowMs: clock.wallTime(), retryMs: 3 * pollMs });
}

function report(
  machine: string,
  facts: HostFacts | undefined,
  all: readonly HostFacts[],
): DoctorReport[number] {
  if (!facts) return { machine, findings: [finding("machine-off", `${machine} is off`)], unread: [] };
  const others = all.filter((other) => other !== facts);
  const advice = advise(facts);
  return {
    machine,
    ...(facts.status && { node: facts.status.name }),
    findings: [...diagnose(facts, others)],
    ...(advice.length > 0 && { advice: [...advice] }),
    unread: [...unread(facts)],
  };
}
