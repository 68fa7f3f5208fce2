import { createInterface } from "node:readline";
import { CommandError } from "@cluster-os/std";
import type { Output } from "../../output/printer.ts";
import type { Input } from "../user/password.ts";

/** Reads the first line that is not blank, from a pipe or, without showing it, from the terminal. */
export async function readSecret(what: string, input: Input, stderr: Output): Promise<string> {
  const terminal = input.isTTY === true;
  const lines = createInterface({ input, terminal, historySize: 0 });
  if (terminal) stderr.write(`${what} (hidden): `);
  try {
    for await (const line of lines) if (line.trim() !== "") return line.replace(/^\uFEFF/, "");
  } finally {
    lines.close();
    if (terminal) stderr.write("\n");
  }
  throw new CommandError(`no ${what} was entered or piped in; nothing was changed`);
}
