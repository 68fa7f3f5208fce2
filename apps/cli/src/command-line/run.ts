import { UsageError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import { printer } from "../output/printer.ts";
import { renderHelp, usageOf } from "./help.ts";
import { beforeDashes, parse } from "./parse.ts";
import { childOf, loadTree, type CommandTable, type Entry } from "./tree.ts";

const HELP = ["--help", "-h"];

/** Runs one command line and returns the exit code: 0 success, 1 failure, 2 usage error, or that of a program it ran. */
export async function runCommandLine<C extends Context>(
  typed: readonly string[],
  context: C,
  table: CommandTable<C>,
): Promise<number> {
  const argv = withoutSynonyms(typed);
  const root = await loadTree(table, argv[0]);
  // The command that the line is about, even if the line is invalid.
  const [first, ...words] = beforeDashes(argv);
  const top = childOf(root, first);
  const topic = top && words.reduce((entry: Entry, word) => childOf(entry, word) ?? entry, top);
  try {
    if (topic && topic.verbatim !== "all" && words.some((word) => HELP.includes(word))) {
      context.stdout.write(renderHelp(topic, context.stdout.columns));
      return 0;
    }
    const { entry, ...input } = parse(root, argv);
    const print = printer(input.flags["output"] === "json", context.stdout);
    return (await entry.run?.({ ...input, argv, print }, context)) ?? 0;
  } catch (error) {
    const usage = error instanceof UsageError && topic ? `usage: ${usageOf(topic)}\n` : "";
    context.stderr.write(`cluster-os: ${describe(error)}\n${usage}`);
    return error instanceof UsageError ? 2 : 1;
  }
}

function withoutSynonyms([first = "help", ...others]: readonly string[]): readonly string[] {
  if (first === "lab" && [undefined, "help", ...HELP].includes(others[0]))
    return ["help", first, ...others.slice(1)];
  return [HELP.includes(first) ? "help" : first === "--version" ? "version" : first, ...others];
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // Errors with their own name explain what to do. For any other error, the stack is what helps.
  return error.name === "Error" || error.name === "TypeError"
    ? (error.stack ?? error.message)
    : error.message;
}
