import type { FirewallReport } from "@cluster-os/api";
import { quantity } from "@cluster-os/std";
import { findHost } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";

export const firewall: Command = command({
  summary: "show a node's firewall rules",
  details: [
    "It changes nothing. To open a port on every node, set spec.openPorts in the ClusterConfiguration. For one node, set",
    "`firewall` or `openPorts` in /etc/cluster-os/cluster-os.yaml and restart cluster-os-bootstrap.",
    "On a node, omit N. In a lab, N is the machine, for example m2.",
  ],
  args: "[N]",
  flags: { "--dry-run": "show only what a restart with the current config file would change", ...OUTPUT },
  example: "--dry-run",
  async run({ args: [machine], flags, print }, context) {
    const host = await findHost(machine, context);
    const report = await (await host.api()).firewall();
    const text = flags["dry-run"] === true ? renderChanges(report) : renderFirewall(report);
    print(report, text);
  },
});

/** Renders the active rules with their counters, and the source of each open port. */
function renderFirewall(report: FirewallReport): string {
  const { mode, isInPlace, rules, changes, error } = report;
  const heading = isInPlace ? `firewall: ${mode}` : `firewall: ${mode}, and no rules are in place`;
  const chains = (["input", "forward"] as const).flatMap((chain) => {
    const own = rules.filter((rule) => rule.chain === chain);
    return own.length === 0 ? [] : [MEANINGS[chain], ...own.map(renderRule)];
  });
  return lines([
    heading,
    ...(error === undefined ? [] : [`  ${error}`]),
    ...chains,
    ...(report.openPorts ?? []).map(
      ({ port, sources }) => `open port ${port}: ${sources.map((source) => SOURCES[source]).join(", ")}`,
    ),
    ...(report.frontDoorPorts ?? []).map((port) => `open port ${port}: JupyterHub`),
    ...(changes.length === 0
      ? []
      : [`${quantity(changes.length, "rule")} would change at the next start: --dry-run lists them`]),
  ]);
}

const SOURCES = { "config-file": "config file", "cluster-configuration": "ClusterConfiguration" } as const;
const MEANINGS = { input: "to this node:", forward: "through this node:" } as const;

function renderRule({ rule, packets }: FirewallReport["rules"][number]): string {
  return packets === undefined ? `  ${rule}` : `  ${rule}  (${packets} packets)`;
}

function renderChanges({ mode, changes }: FirewallReport): string {
  if (changes.length === 0) return lines([`firewall: ${mode}; nothing would change`]);
  return lines([
    `firewall: ${mode}; at the next start of cluster-os-bootstrap:`,
    ...changes.map(({ change, chain, rule }) => `  ${change === "add" ? "+" : "-"} ${chain}: ${rule}`),
  ]);
}

function lines(all: readonly string[]): string {
  return all.map((line) => `${line}\n`).join("");
}
