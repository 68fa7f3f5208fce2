import type { Output } from "../command.ts";

/** Prints a result as JSON or as text, according to `-o`, and ends the line. */
export type Print = (value: unknown, text: string) => void;

export function printer(isJson: boolean, stdout: Output): Print {
  return (value, text) =>
    stdout.write(`${isJson ? JSON.stringify(value, undefined, 2) : text.replace(/\n$/, "")}\n`);
}
