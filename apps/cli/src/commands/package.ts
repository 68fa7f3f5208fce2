import { DebianPackageName, plainLine, type HostEntry, type HostsReport } from "@cluster-os/api";
import { CommandError, quantity, UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { changeConfiguration, readConfiguration } from "../cluster/configuration.ts";
import type { Host } from "../cluster/hosts.ts";
import { Server } from "../cluster/server.ts";
import { command, NO_WAIT, OUTPUT, type Command } from "../command-line/command.ts";
import { openProgress } from "../output/progress.ts";
import { renderTable } from "../output/table.ts";

/** The entry of `spec.hosts` to which `add` adds. */
const ENTRY = "packages";
/** For how many polls in a row the server may fail to respond. */
const MAX_MISSED_POLLS = 30;

export function withPackages(hosts: readonly HostEntry[], names: readonly string[]): HostEntry[] {
  const own = hosts.find(({ name }) => name === ENTRY);
  if (own?.nodeLabels)
    throw new CommandError(`the entry "${ENTRY}" of spec.hosts has nodeLabels, but this is for all nodes`, {
      hint: "rename the entry with `kubectl edit clusterconfiguration cluster`",
    });
  const entry = { ...own, name: ENTRY, packages: [...new Set([...(own?.packages ?? []), ...names])] };
  return own ? hosts.map((one) => (one === own ? entry : one)) : [...hosts, entry];
}

export function withoutPackages(hosts: readonly HostEntry[], names: readonly string[]): HostEntry[] {
  return hosts
    .map((one) =>
      one.packages ? { ...one, packages: one.packages.filter((name) => !names.includes(name)) } : one,
    )
    .filter(({ name, packages, files, script }) => name !== ENTRY || packages?.length || files || script);
}

const add: Command = command({
  summary: "install Debian packages on all nodes",
  args: "NAME...",
  flags: NO_WAIT,
  example: "gnuplot-nox libgsl-dev",
  async run({ args: names, flags }, context) {
    for (const name of names) {
      const problem = DebianPackageName.safeParse(name).error?.issues[0]?.message;
      if (problem !== undefined) throw new UsageError(`cannot add "${plainLine(name, 100)}": ${problem}`);
    }
    const server = await Server.find(context);
    context.stderr.write("Reading the package lists\n");
    const { changes } = await (await server.host.api()).checkPackages({ packages: [...new Set(names)] });
    context.stderr.write(
      `This server needs ${quantity(changes.length, "package")}, including dependencies\n`,
    );
    await changeConfiguration(server, ({ hosts = [] }) => ({ hosts: withPackages(hosts, names) }));
    if (!flags["no-wait"]) await follow(server);
  },
});

const remove: Command = command({
  summary: "remove packages from spec.hosts, and from the nodes on which it installed them",
  args: "NAME...",
  flags: NO_WAIT,
  example: "gnuplot-nox",
  async run({ args: names, flags }, context) {
    const server = await Server.find(context);
    const declared = (await readConfiguration(server)).spec.hosts?.flatMap(({ packages = [] }) => packages);
    const unknown = names.find((name) => !declared?.includes(name));
    if (unknown !== undefined)
      throw new CommandError(`cannot remove "${plainLine(unknown, 100)}": spec.hosts does not list it`, {
        hint: `${context.program} package list`,
      });
    await changeConfiguration(server, ({ hosts = [] }) => ({ hosts: withoutPackages(hosts, names) }));
    if (!flags["no-wait"]) await follow(server);
  },
});

const list: Command = command({
  summary: "show the packages of spec.hosts, and the state of each node",
  flags: OUTPUT,
  async run({ print }, context) {
    const server = await Server.find(context);
    const packages = ((await readConfiguration(server)).spec.hosts ?? []).flatMap(
      ({ name: entry, nodeLabels = {}, packages = [] }) =>
        packages.map((name) => ({ name, entry, nodeLabels })),
    );
    const report = await (await server.host.api()).hosts();
    const rows = packages.map(({ name, entry, nodeLabels }) => {
      const labels = Object.entries(nodeLabels).map((label) => label.join("="));
      return [name, entry, labels.join() || "all"];
    });
    const nodes = report.nodes.map(({ name, state, message }) => [name, state, plainLine(message, 1000)]);
    const tables = [
      rows.length > 0 ? renderTable(["PACKAGE", "ENTRY", "NODES"], rows) : "spec.hosts lists no packages\n",
      ...(nodes.length > 0 ? [renderTable(["NODE", "STATE", "MESSAGE"], nodes)] : []),
    ];
    print({ packages, ...report }, tables.join("\n"));
  },
});

const retry: Command = command({
  summary: "try spec.hosts again on the nodes that failed, including their scripts",
  flags: NO_WAIT,
  async run({ flags }, context) {
    const server = await Server.find(context);
    await (await server.host.api()).retryHosts();
    if (!flags["no-wait"]) await follow(server);
  },
});

export const packageCommand: Command = command({
  summary: "install Debian packages on all nodes, also on those that join later",
  details: [
    "Run it as root on a server. It edits spec.hosts of the ClusterConfiguration, which can also hold files and scripts.",
    "Shells and jobs get the packages, but pods do not. Running jobs continue.",
  ],
  commands: { add, list, remove, retry },
});

/** Prints each node's progress until the online nodes have finished. */
async function follow({ host, context }: Server): Promise<void> {
  const progress = openProgress(context.stdout, () => context.clock.now());
  const shown = new Map<string, string>();
  context.stderr.write("The nodes continue if this command exits\n");
  for (let missed = 0; ; await delay(4 * context.pollMs)) {
    const report = await host
      .api()
      .then((api) => api.hosts())
      .catch((error: unknown) => {
        if (missed >= MAX_MISSED_POLLS) throw error;
      });
    missed = report ? 0 : missed + 1;
    if (!report) continue;
    for (const { name, state, message } of report.nodes) {
      if (shown.get(name) !== message && state !== "Failed") progress.step(`${name}: ${plainLine(message)}`);
      shown.set(name, message);
    }
    if (report.state === "applying") continue;
    if (!report.nodes.some(({ state }) => state === "Failed")) return progress.step("done");
    throw new CommandError(failuresOf(report), { hint: `${context.program} package list` });
  }
}

function failuresOf({ state, nodes }: HostsReport): string {
  const failed = nodes.filter((node) => node.state === "Failed").slice(0, 3);
  const lines = failed.map(({ name, message }) => `${name}: ${plainLine(message, 1000)}`);
  return `${state === "stopped" ? "the rollout has stopped" : "some nodes failed"}; ${lines.join("; ")}`;
}

/** The line for `status`. Only a ready server knows the state. */
export async function describeHosts(host: Host | undefined): Promise<string> {
  const report = await host
    ?.api()
    .then((api) => api.hosts(AbortSignal.timeout(5_000)))
    .catch(() => undefined);
  if (!report?.nodes.length) return "";
  const behind = report.nodes.filter(({ state }) => state !== "Applied");
  const count = `applied on ${report.nodes.length - behind.length} of ${quantity(report.nodes.length, "node")}`;
  const names = behind.slice(0, 5).map(({ name, state }) => `${name} (${state})`);
  const rest = behind.length > 0 ? `, but not on ${names.join(", ")}; see \`cluster-os package list\`` : "";
  return `Packages and files (spec.hosts): ${count}${rest}\n`;
}
