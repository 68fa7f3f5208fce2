import { nearest } from "@cluster-os/config";
import { UsageError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import type { Command, Flags } from "./command.ts";

/** The top-level commands by heading and name. Each is loaded on demand, so that it does not slow down the others. */
export type CommandTable<C extends Context = Context> = Readonly<
  Record<string, Readonly<Record<string, () => Promise<Command<C>>>>>
>;

/** A command at its place in the tree. */
export interface Entry<C extends Context = never> extends Command<C> {
  /** For example "cluster-os user add". */
  readonly path: string;
  readonly name: string;
  readonly parent: Command<C> | undefined;
  readonly children: readonly Entry<C>[];
}

export interface Flag {
  /** For example "-f, --file FILE". */
  readonly term: string;
  /** The long name, without dashes. */
  readonly name: string;
  readonly spellings: readonly string[];
  /** Undefined if the flag takes no value. */
  readonly placeholder: string | undefined;
  readonly isRepeatable: boolean;
  readonly choices: readonly string[] | undefined;
  readonly help: string;
}

const ROOT: Command = {
  summary: "turn a set of PCs into one encrypted, self-healing cluster",
  details: [
    "Exit codes are 0 for success, 1 for failure and 2 for a usage error. `kubectl`, `lab shell` and `lab logs` return",
    "the exit code of the program that they run.",
  ],
};

/** Loads the command `only` if there is one of that name, and otherwise all. */
export async function loadTree<C extends Context>(table: CommandTable<C>, only?: string): Promise<Entry<C>> {
  const all = Object.entries(table).flatMap(([group, loaders]) =>
    Object.entries(loaders).map(([name, load]) => ({ group, name, load })),
  );
  const named = all.find(({ name }) => name === only);
  const commands: Record<string, Command<C>> = {};
  for (const { group, name, load } of named ? [named] : all) commands[name] = { ...(await load()), group };
  return entryOf<C>({ ...ROOT, commands }, ["cluster-os"]);
}

function entryOf<C extends Context>(command: Command<C>, words: string[], parent?: Command<C>): Entry<C> {
  const children = Object.entries(command.commands ?? {}).map(([name, child]) =>
    entryOf(child, [...words, name], command),
  );
  return { ...command, path: words.join(" "), name: words.at(-1) ?? "", parent, children };
}

export function listed({ children }: Entry): readonly Entry[] {
  return children.filter(({ isHidden }) => !isHidden);
}

/** An entry and all listed ones below it. */
export function walk(entry: Entry): readonly Entry[] {
  return [entry, ...listed(entry).flatMap(walk)];
}

export function childOf(entry: Entry, word: string | undefined): Entry | undefined {
  return entry.children.find(({ name }) => name === word);
}

export function rejectSubcommand(entry: Entry, word: string | undefined): never {
  const names = listed(entry).map(({ name }) => name);
  const expected =
    entry.parent && names.length > 0 ? `: expected ${names.join(", ")}` : "; see: cluster-os help";
  if (word === undefined) throw new UsageError(`a subcommand is missing${expected}`);
  const meant = nearest(word, names);
  const advice = meant === undefined ? expected : `; did you mean "${meant}"?`;
  throw new UsageError(`unknown ${entry.parent ? "subcommand" : "command"} "${word}"${advice}`);
}

export function flagsOf(flags: Flags = {}): readonly Flag[] {
  return Object.entries(flags).map(([key, about]) => {
    const term = key.replace("...", "");
    const words = term.split(/,? /);
    const spellings = words.filter((word) => word.startsWith("-"));
    const { help, choices } = typeof about === "string" ? { help: about, choices: undefined } : about;
    const isRepeatable = term !== key;
    return {
      term,
      name: spellings.at(-1)?.slice(2) ?? "",
      spellings,
      placeholder: words[spellings.length],
      isRepeatable,
      choices,
      help: `${help}${choices ? `: ${alternatives(choices)}` : ""}${isRepeatable ? "; can be repeated" : ""}`,
    };
  });
}

/** A command's own flags and those of its parent. */
export function acceptedFlags({ parent, flags }: Entry): readonly Flag[] {
  return flagsOf({ ...parent?.flags, ...flags });
}

export function alternatives(words: readonly string[]): string {
  return words.join(", ").replace(/, (?=[^,]*$)/, " or ");
}
