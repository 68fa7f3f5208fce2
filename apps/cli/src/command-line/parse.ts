import { UsageError } from "@cluster-os/std";
import { Command as Commander, type ParseOptionsResult } from "commander";
import type { Context } from "../cluster/context.ts";
import type { Input } from "./command.ts";
import { acceptedFlags, alternatives, rejectSubcommand, type Entry } from "./tree.ts";

export interface Parsed<C extends Context> extends Pick<Input, "args" | "rest"> {
  readonly entry: Entry<C>;
  readonly flags: Record<string, true | string | string[]>;
}

/** Finds the command, its flags and its arguments, or throws a {@link UsageError}. */
export function parse<C extends Context>(root: Entry<C>, argv: readonly string[]): Parsed<C> {
  const result: Parsed<C> = { entry: root, flags: {}, args: [], rest: undefined };
  new Parser(root, result).parse(argv, { from: "user" });
  checkArguments(result.entry, result.args);
  for (const { name, choices } of acceptedFlags(result.entry))
    for (const value of [result.flags[name] ?? []].flat())
      if (choices?.includes(String(value)) === false)
        throw new UsageError(`--${name} must be ${alternatives(choices)}, not "${value}"`);
  return result;
}

class Parser<C extends Context> extends Commander {
  readonly #entry: Entry<C>;
  #rest: readonly string[] | undefined;

  constructor(entry: Entry<C>, result: Parsed<C>) {
    super(entry.name);
    this.#entry = entry;
    this.helpOption(false).enablePositionalOptions().allowExcessArguments();
    // commander's own values would merge --kernel and --no-kernel, and set a default for each --no-FLAG.
    for (const { name, spellings, placeholder, isRepeatable } of acceptedFlags(entry)) {
      const values: string[] = [];
      this.option(`${spellings.join(", ")}${placeholder ? ` <${placeholder}>` : ""}`);
      this.on(`option:${name}`, (value?: string) => {
        if (value !== undefined) values.push(value);
        result.flags[name] = isRepeatable ? values : (value ?? true);
      });
    }
    for (const child of entry.children) this.addCommand(new Parser(child, result));
    this.action(() => void Object.assign(result, { entry, args: this.args, rest: this.#rest }));
  }

  override parseOptions(words: string[]): ParseOptionsResult {
    const { verbatim, args, commands = {}, run, flags } = this.#entry;
    const [first = ""] = words;
    if (Object.hasOwn(commands, first)) return super.parseOptions(words);
    if (verbatim) return { operands: words, unknown: [] };
    if (!run && !flags) rejectSubcommand(this.#entry, words[0]);
    const own = beforeDashes(words);
    const takingValues = acceptedFlags(this.#entry).flatMap((flag) =>
      flag.placeholder ? flag.spellings : [],
    );
    for (const [at, word] of own.entries()) {
      // commander would take a flag such as --dry-run for the value that was forgotten.
      if (takingValues.includes(word) && /^-./.test(words[at + 1] ?? ""))
        this.error(
          `option '${word}' argument missing; for a value that starts with a dash, write --OPTION=VALUE`,
        );
      if (/^-[\d.]/.test(word)) this.error(`unknown option '${word}'`);
    }
    if (args?.includes("-- ") && own.length < words.length) this.#rest = words.slice(own.length + 1);
    const { operands, unknown } = super.parseOptions(this.#rest ? own : words);
    if (Object.hasOwn(commands, operands[0] ?? "")) return { operands, unknown };
    // The error quotes an unknown option, whose value may be a secret.
    const names = unknown.map((word) => /^--[^=]*|^-./.exec(word)?.[0] ?? word);
    if (this.options.some(({ long }) => long === names[0]))
      this.error(`option '${names[0]}' does not take an argument`);
    return { operands, unknown: names };
  }

  override error(message: string): never {
    throw new UsageError(message.replace(/^error: /, "").replace(/\n\(Did (.*)\)$/, "; did $1"));
  }
}

function checkArguments(entry: Entry, args: readonly string[]): void {
  const names = entry.args?.replace(/\[?-- .*/, "").match(/\S+/g) ?? [];
  const missing = names.slice(args.length).filter((name) => !name.startsWith("["));
  if (missing.length > 0) throw new UsageError(`${missing.join(" and ").replace("...", "")} is missing`);
  const excess = names.at(-1)?.includes("...") ? undefined : args[names.length];
  if (!entry.run || (entry.commands && !entry.args && excess !== undefined)) rejectSubcommand(entry, excess);
  if (excess !== undefined)
    throw new UsageError(entry.excessError ?? `"${excess}" is an unexpected argument`);
}

/** The words that can be flags. */
export function beforeDashes(words: readonly string[]): string[] {
  return words.slice(0, words.includes("--") ? words.indexOf("--") : undefined);
}

/** Parses an integer within bounds, or throws a {@link UsageError} that names the option. */
export function parseWhole(text: string, what: string, least: number, most: number): number {
  const value = /^[0-9]{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= least && value <= most) return value;
  throw new UsageError(`${what} must be a whole number from ${least} to ${most}, not "${text}"`);
}
