import { parseArgs, type ParseArgsConfig } from "node:util";

/**
 * `parseArgs` for a program that a person starts. Arguments that it does not take end the process with status 2, after the
 * reason and the options that there are.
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
