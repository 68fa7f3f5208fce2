import { UsageError, type Command, type Context } from "./command.ts";
import { CommandTable } from "./commands.ts";
import { usageLine } from "./help.ts";

/** Runs one command line and returns the exit code: 0 success, 1 failure, 2 usage error, or that of a program it ran. */
export async function runCommandLine<C extends Context>(
  argv: readonly string[],
  context: C,
  commands = new CommandTable<C>(),
): Promise<number> {
  const [word = "help", ...rest] = argv;
  let command: Command<C> | undefined;
  try {
    const { command: found, args } = commands.resolve(SYNONYMS.get(word) ?? word, rest);
    command = found;
    if (isHelpRequest(command, args)) {
      context.stdout.write(commands.helpOf(command));
      return 0;
    }
    return await command.run(args, context);
  } catch (error) {
    const usage =
      error instanceof UsageError && command !== undefined
        ? `${usageLine({ ...command, name: commands.fullName(command) })}\n`
        : "";
    context.stderr.write(`cluster-os: ${describe(error)}\n${usage}`);
    return error instanceof UsageError ? 2 : 1;
  }
}

const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ["--help", "help"],
  ["-h", "help"],
  ["--version", "version"],
]);

/** kubectl handles --help itself, and the arguments after "--" belong to another program. */
function isHelpRequest({ name }: Command, args: readonly string[]): boolean {
  if (name === "kubectl") return false;
  const [own = []] = [args.includes("--") ? args.slice(0, args.indexOf("--")) : args];
  return own.includes("--help") || own.includes("-h");
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // Errors with their own name explain what to do. For any other error, the stack is what helps.
  return error.name === "Error" || error.name === "TypeError"
    ? (error.stack ?? error.message)
    : error.message;
}
