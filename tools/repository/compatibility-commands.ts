import { syncBuiltinESMExports } from "node:module";
import util, { type ParseArgsConfig } from "node:util";
import type { Checkout } from "./compatibility-checkout.ts";

interface Command {
  readonly name: string;
  readonly usage: string;
  run(args: readonly string[], context: unknown): Promise<number>;
}

/** Options that take the place of a command. */
const SYNONYMS = ["--help", "-h", "--version"];

/** The commands of `cluster-os` and the flags that their parsers accept, and the flags of the operators. */
export async function commands(checkout: Checkout): Promise<readonly string[]> {
  const found: string[] = [];
  // It has no lab, node or terminal, so a command that parses no flags fails before it can do anything.
  const emptyContext = { lab: { isPossible: false } };
  for (const command of await checkout.load<readonly Command[]>("apps/cli", "COMMANDS"))
    for (const words of [[], ...subcommandsOf(command).map((word) => [word])]) {
      const name = ["cluster-os", command.name, ...words].join(" ");
      const flags = await flagsOf(() => command.run(words, emptyContext));
      found.push(name, ...flags.map((flag) => `${name} ${flag}`));
    }
  // No help lists the subcommands that only units run.
  for (const unit of checkout.glob("infra/systemd/*.service"))
    for (const [, words] of checkout.read(unit).matchAll(/cli\.js (\w+ \w+)/g))
      found.push(`cluster-os ${words}`);

  type Run = (argv: readonly string[], context: unknown) => Promise<number>;
  const run = await checkout.load<Run>("apps/cli", "runCommandLine");
  const output = { write: () => undefined, isTerminal: false, columns: 80 };
  for (const word of SYNONYMS)
    if ((await run([word], { stdout: output, stderr: output, version: "0" })) === 0)
      found.push(`cluster-os ${word}`);

  type Settings = (name: string, args: readonly string[], env: object) => unknown;
  const settings = await checkout.load<Settings>("libs/kube", "operatorSettings");
  return [...found, ...(await flagsOf(() => settings("operator", [], {}))).map((flag) => `operator ${flag}`)];
}

/** The lower-case words of a usage line, without the values of flags and arguments. */
function subcommandsOf({ usage }: Command): readonly string[] {
  const words = usage.replaceAll(/(?<![\w-])--?[a-z][a-z-]*( \w[\w|-]*)?/g, "").split(/[\s[\]]+/);
  return words.filter((word) => /^[a-z][a-z-]*$/.test(word));
}

/** Stops a program at its call of Node's `parseArgs`, and returns the options that it passed. None if it made no such call. */
async function flagsOf(start: () => unknown): Promise<readonly string[]> {
  const { parseArgs } = util;
  let options: NonNullable<ParseArgsConfig["options"]> = {};
  util.parseArgs = (config) => {
    options = config?.options ?? {};
    throw new Error("stopped at parseArgs");
  };
  syncBuiltinESMExports();
  try {
    await start();
  } catch {
    // Expected: either the stop above, or the lack of a context.
  } finally {
    util.parseArgs = parseArgs;
    syncBuiltinESMExports();
  }
  return Object.entries(options).flatMap(([name, { type, short }]) => {
    const value = type === "string" ? " VALUE" : "";
    return [`--${name}${value}`, ...(short === undefined ? [] : [`-${short}${value}`])];
  });
}

/** The targets that have a rule. A name in .PHONY alone does not count. */
export function makeTargets(checkout: Checkout): readonly string[] {
  const rules = checkout.read("Makefile").matchAll(/^([a-z][a-z0-9_ -]*):(?!=| *[A-Z_]+ *[?:+]?=)/gm);
  return [...rules].flatMap(([, names = ""]) => names.trim().split(/ +/));
}
