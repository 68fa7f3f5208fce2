/** The help of a command, for the terminal and as a manual page. */
import { Help } from "commander";
import { flagsOf, listed, walk, type Entry } from "./tree.ts";

const MAX_COLUMNS = 120;

export function usageOf({ path, args, flags, commands, run }: Entry): string {
  const subcommand = run ? "[COMMAND]" : "COMMAND";
  return [path, flags && "[OPTIONS]", args ?? (commands && subcommand)].filter(Boolean).join(" ");
}

export function exampleOf({ path, example = "", run }: Entry): string | undefined {
  return run && `${path} ${example}`.trim();
}

export function paragraphsOf(
  { summary, details = [] }: Entry,
  more: readonly string[] = [],
): readonly string[] {
  const lines = [`${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`, "", ...more, "", ...details];
  const paragraphs = lines.join("\n").trim().split(/\n\n+/);
  return paragraphs.map((text) => text.replaceAll(/\n(?! )/g, " "));
}

export function renderHelp(entry: Entry, columns: number): string {
  const layout = new Help();
  const width = (layout.helpWidth = Math.min(columns, MAX_COLUMNS));
  const items = [
    ...listed(entry).map(({ group = "Commands", name, summary }) => ({ group, term: name, help: summary })),
    ...flagsOf(entry.flags).map((flag) => ({ ...flag, group: "Options" })),
  ];
  const indent = Math.max(...items.map(({ term }) => term.length));
  // What a mere collection such as `user` says applies to each of its subcommands.
  const shared = entry.parent?.group && !entry.parent.run ? entry.parent.details : [];
  const blocks = [
    `usage: ${usageOf(entry)}`,
    ...paragraphsOf(entry, shared).map((text) => layout.boxWrap(text, width)),
    ...[...Map.groupBy(items, ({ group }) => group)].map(([title, rows]) =>
      [`${title}:`, ...rows.map(({ term, help }) => layout.formatItem(term, indent, help, layout))].join(
        "\n",
      ),
    ),
    entry.run && `Example:\n  ${exampleOf(entry)}`,
    listed(entry).length > 0 && `Run \`${entry.path.replace(/^\S+/, "$& help")} COMMAND\` for details.`,
  ];
  return `${blocks.filter(Boolean).join("\n\n")}\n`;
}

/** cluster-os(1), in roff. */
export function renderManual(root: Entry, version: string): string {
  const describe = (entry: Entry): string[] => [
    ...paragraphsOf(entry).map((text) => `.PP\n${roff(text)}`),
    ...flagsOf(entry.flags).map(({ term, help }) => `.TP\n.B ${roff(term)}\n${roff(help)}`),
    ...(entry.run ? [`.TP\nExample:\n${roff(exampleOf(entry))}`] : []),
  ];
  const sections = [...Map.groupBy(listed(root), ({ group = "" }) => group)].flatMap(([title, entries]) => [
    `.SH ${title.toUpperCase()}`,
    ...entries.flatMap(walk).flatMap((entry) => [`.SS ${roff(usageOf(entry))}`, ...describe(entry)]),
  ]);
  return `.TH CLUSTER-OS 1 "" "Cluster-OS ${version}"
.SH NAME\n${roff(`${root.name} - ${root.summary}`)}
.SH SYNOPSIS\n${roff(usageOf(root))}
.SH DESCRIPTION\n${[...describe(root), ...sections].join("\n")}\n`;
}

function roff(text = ""): string {
  const escaped = text.replaceAll("\\", "\\e").replaceAll("-", "\\-").replaceAll("'", "\\(aq");
  return escaped.replaceAll(/`(.*?)`/g, "\\fB$1\\fR").replaceAll(/^\./gm, "\\&.");
}
