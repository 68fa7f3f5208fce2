import { describeError, CommandError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";

/** Reads a password, key or certificate, also as Windows saves it. */
export async function readText(path: string, { readFile }: Context): Promise<string> {
  const bytes = await readFile(path, 256 * 1024).catch((error: unknown) => {
    throw new CommandError(`cannot read ${path}: ${describeError(error)}`);
  });
  const text = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : "utf-8")
    .decode(bytes)
    .replaceAll(/\r\n?/g, "\n")
    .trim();
  if (text === "" || /[^\P{Cc}\n\t]|\uFFFD/u.test(text))
    throw new CommandError(`${path} is empty or is not UTF-8 text`);
  return text;
}
