import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { PASSWORD_COST, userPasswordProblem } from "@cluster-os/api";
import { CommandError, UsageError } from "@cluster-os/std";
import { hash } from "bcryptjs";
import type { Output } from "../../output/printer.ts";

export type Input = Readable & { readonly isTTY?: boolean };

/** More than any valid password. */
const MAX_INPUT_BYTES = 1024;

/** Reads a password from standard input or from a prompt, and returns its hash. */
export async function readPasswordHash(
  from: "stdin" | "prompt",
  input: Input,
  stderr: Output,
): Promise<string> {
  // Reading a terminal like a pipe would echo the password.
  const isPrompt = from === "prompt" || input.isTTY === true;
  const password = isPrompt ? await promptTwice(input, stderr) : await readPiped(input);
  const problem = userPasswordProblem(password);
  if (problem !== undefined) throw new CommandError(`the password ${problem}`);
  return hash(password, PASSWORD_COST);
}

async function readPiped(input: Input): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of input as AsyncIterable<Buffer | string>) {
    bytes = Buffer.concat([bytes, Buffer.from(chunk)]);
    if (bytes.length > MAX_INPUT_BYTES) break;
  }
  return bytes.toString("utf8").replace(/\r?\n$/, "");
}

async function promptTwice(input: Input, stderr: Output): Promise<string> {
  if (input.isTTY !== true)
    throw new UsageError("cannot ask for a password without a terminal; pipe it in with --password-stdin");
  // Without an output stream, nothing that is typed is shown. Ctrl-C and Ctrl-D end the lines.
  const terminal = createInterface({ input, terminal: true, historySize: 0 });
  const lines = terminal[Symbol.asyncIterator]();
  const readHidden = async (prompt: string): Promise<string> => {
    stderr.write(prompt);
    const line = await lines.next();
    stderr.write("\n");
    if (line.done === true) throw new CommandError("no password was entered; nothing was changed");
    return line.value;
  };
  try {
    const password = await readHidden("New password: ");
    if ((await readHidden("Repeat it: ")) !== password)
      throw new CommandError("the two passwords differ; nothing was changed");
    return password;
  } finally {
    terminal.close();
  }
}
