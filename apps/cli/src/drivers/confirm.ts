import { createInterface } from "node:readline/promises";

/** Asks a yes-or-no question on the terminal. Anything but yes is no, and so is input that is not a terminal. */
export async function confirm(question: string): Promise<boolean> {
  if (!process.stdin.isTTY || process.stdin.readableEnded) return false;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    // Ctrl-C and Ctrl-D reject the question.
    const answer = await terminal.question(`${question} [y/N] `).catch(() => "");
    return /^y(es)?$/i.test(answer.trim());
  } finally {
    terminal.close();
  }
}
