import type { DoctorReport } from "@cluster-os/api";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { findLabMachine, findSite } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { advise } from "../doctor/advice.ts";
import { finding } from "../doctor/catalogue.ts";
import { diagnose } from "../doctor/diagnose.ts";
import type { HostFacts } from "../doctor/facts.ts";
import { gatherFacts, unread } from "../doctor/gather.ts";
import { renderReport } from "../doctor/render.ts";

export const doctor: Command = command({
  summary: "diagnose problems and show how to fix them",
  details: [
    "On a node, it checks that node. In a lab, it checks all machines, or machine N. It changes nothing. Some checks need root.",
    "It also opens TCP connections to the other nodes, to find firewalls that block cluster traffic.",
    "Exits with 1 if it finds a problem, but not for advice. docs/reference/doctor.md explains every finding.",
  ],
  args: "[N]",
  flags: OUTPUT,
  async run({ args: [machine], print }, context) {
    const hosts = await choose(machine, context);
    const gathered = await Promise.all(hosts.map((host) => gather(host, context)));
    const all = gathered.filter((facts) => facts !== undefined);
    const reports = hosts.map(({ name }, at) => report(name, gathered[at], all));
    print(reports, renderReport(reports));
    return reports.some(({ findings }) => findings.length > 0) ? 1 : 0;
  },
});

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
