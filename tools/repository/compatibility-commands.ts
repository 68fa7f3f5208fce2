import { syncBuiltinESMExports } from "node:module";
import util, { type ParseArgsConfig } from "node:util";
import type { Checkout } from "./compatibility-checkout.ts";

interface Entry {
  readonly path: string;
  readonly choices?: readonly string[];
  readonly children: readonly Entry[];
}

type AcceptedFlags = (entry: Entry) => readonly { spellings: readonly string[]; placeholder?: string }[];

/** Options that take the place of a command. */
const SYNONYMS = ["--help", "-h", "--version"];

/** The commands of `cluster-os` and the flags that their parsers accept, and the flags of the operators. */
export async function commands(checkout: Checkout): Promise<readonly string[]> {
  const table = await checkout.load("apps/cli", "CHECKOUT_COMMANDS");
  const loadTree = await checkout.load<(table: unknown) => Promise<Entry>>("apps/cli", "loadTree");
  const acceptedFlags = await checkout.load<AcceptedFlags>("apps/cli", "acceptedFlags");
  const namesOf = (entry: Entry): string[] => {
    const flags = acceptedFlags(entry).flatMap(({ spellings, placeholder }) =>
      spellings.map((flag) => (placeholder ? `${flag} VALUE` : flag)),
    );
    const words = [...flags, ...(entry.choices ?? [])].map((word) => `${entry.path} ${word}`);
    return [entry.path, ...words, ...entry.children.flatMap(namesOf)];
  };
  const found = (await loadTree(table)).children.flatMap(namesOf);

  type Run = (argv: readonly string[], context: unknown, table: unknown) => Promise<number>;
  const run = await checkout.load<Run>("apps/cli", "runCommandLine");
  const output = { write: () => undefined, isTerminal: false, columns: 80 };
  for (const word of SYNONYMS)
    if ((await run([word], { stdout: output, stderr: output, version: "0" }, table)) === 0)
      found.push(`cluster-os ${word}`);

  type Settings = (name: string, args: readonly string[], env: object) => unknown;
  const settings = await checkout.load<Settings>("libs/kube", "operatorSettings");
  return [...found, ...(await flagsOf(() => settings("operator", [], {}))).map((flag) => `operator ${flag}`)];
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
    // Expected: the stop above.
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
