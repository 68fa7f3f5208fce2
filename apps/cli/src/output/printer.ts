/** Where a command writes. */
export interface Output {
  write(text: string): void;
  /** Whether the output is a terminal, on which lines may be rewritten in place. */
  readonly isTerminal: boolean;
  /** How many characters fit on a line. */
  readonly columns: number;
}

/** Prints a result as JSON or as text, according to `-o`, and ends the line. */
export type Print = (value: unknown, text: string) => void;

export function printer(isJson: boolean, stdout: Output): Print {
  return (value, text) =>
    stdout.write(`${isJson ? JSON.stringify(value, undefined, 2) : text.replace(/\n$/, "")}\n`);
}
