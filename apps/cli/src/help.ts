import type { Command, CommandGroup } from "./command.ts";

const NAME_WIDTH = 15;

/** `cluster-os help`: every command, grouped by task. */
export function renderHelp(groups: readonly CommandGroup[]): string {
  return `Cluster-OS turns a set of PCs into one encrypted, self-healing cluster.

usage: cluster-os COMMAND [ARGUMENTS]

${groups.map(renderGroup).join("\n")}
Run \`cluster-os help COMMAND\` for details. Exit codes: 0 success, 1 failure, 2 usage error.
kubectl, lab shell and lab logs return the exit code of the program that they run.
`;
}

export function renderGroup({ title, prefix, commands }: CommandGroup): string {
  const lines = commands.map(({ name, summary }) => {
    const words = prefix === undefined ? name : `${prefix} ${name}`;
    return `  ${words.padEnd(NAME_WIDTH)} ${summary}\n`;
  });
  const note = prefix === undefined ? "" : `  These commands also work without "${prefix}".\n`;
  return `${title}:\n${lines.join("")}${note}`;
}

/** `cluster-os help COMMAND`. */
export function renderCommandHelp({ name, usage, summary, details }: Command): string {
  const more = details.length === 0 ? "" : `\n${details.map((line) => `${line}\n`).join("")}`;
  return `${usageLine({ name, usage })}\n\n${summary.charAt(0).toUpperCase()}${summary.slice(1)}.\n${more}`;
}

export function usageLine({ name, usage }: Pick<Command, "name" | "usage">): string {
  return `usage: cluster-os ${name}${usage === "" ? "" : ` ${usage}`}`;
}
