import { parseFormat } from "../arguments.ts";
import type { Context } from "../command.ts";

/** Returns a function that prints a result as JSON or as text, according to the value of `-o`. */
export function printer(
  output: string | undefined,
  { stdout }: Context,
): (value: unknown, text: string) => void {
  const format = parseFormat(output);
  return (value, text) => stdout.write(`${format === "json" ? JSON.stringify(value, undefined, 2) : text}\n`);
}
