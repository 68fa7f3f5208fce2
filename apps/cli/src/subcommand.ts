import { UsageError } from "./command.ts";

/** Runs the subcommand that the first argument names, and returns the exit code 0. Throws a {@link UsageError} if there is none. */
export async function runSubcommand<C>(
  subcommands: ReadonlyMap<string, (args: readonly string[], context: C) => Promise<void>>,
  [word, ...args]: readonly string[],
  context: C,
): Promise<number> {
  const subcommand = subcommands.get(word ?? "");
  if (subcommand === undefined) {
    const what = word === undefined ? "a subcommand is missing" : `unknown subcommand "${word}"`;
    throw new UsageError(`${what}: expected ${[...subcommands.keys()].join(", ")}`);
  }
  await subcommand(args, context);
  return 0;
}
