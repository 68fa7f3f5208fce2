import { MAX_PUBLIC_KEY_BYTES, readPublicKeys } from "@cluster-os/config";
import { CommandError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";

/** Reads the public keys in files. */
export async function readSshKeys(
  paths: readonly string[],
  readFile: Context["readFile"],
): Promise<string[]> {
  const all: string[] = [];
  for (const path of paths) {
    const { keys, problem } = readPublicKeys(await readFile(path, MAX_PUBLIC_KEY_BYTES + 1));
    if (keys === undefined) throw new CommandError(`cannot use ${path}: ${problem}`);
    all.push(...keys);
  }
  return [...new Set(all)];
}
