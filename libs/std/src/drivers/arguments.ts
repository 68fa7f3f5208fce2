import { parseArgs, type ParseArgsConfig } from "node:util";

/**
 * Wraps `parseArgs` for command-line programs. On invalid arguments, it prints the error and the available
 * options and exits with status 2.
 */
export function readArguments<T extends ParseArgsConfig>(config: T): ReturnType<typeof parseArgs<T>> {
  try {
    return parseArgs(config);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (!code?.startsWith("ERR_PARSE_ARGS_")) throw error;
    const options = Object.entries(config.options ?? {}).map(([name, { type, default: usual }]) => {
      const form = type === "string" ? `--${name} VALUE` : `--${name}`;
      return usual === undefined ? `  ${form}\n` : `  ${form} (default: ${String(usual)})\n`;
    });
    process.stderr.write(`${message}\nThe options are:\n${options.join("")}`);
    return process.exit(2);
  }
}
