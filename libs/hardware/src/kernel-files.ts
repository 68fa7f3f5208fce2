import { readdir, readFile } from "node:fs/promises";
import { compareText } from "@cluster-os/std";

/**
 * Reads and trims a small kernel file. Returns undefined if it is missing or the driver rejects the read, as
 * with EINVAL for a link that has no speed.
 */
export async function readText(path: string): Promise<string | undefined> {
  try {
    return (await readFile(path, "utf8")).trim();
  } catch {
    return undefined;
  }
}

/** Reads an integer from a kernel file, or returns undefined. */
export async function readNumber(path: string): Promise<number | undefined> {
  const text = await readText(path);
  return text !== undefined && /^-?[0-9]+$/.test(text) ? Number(text) : undefined;
}

/** Lists a directory's entries in sorted order. A missing directory counts as empty. */
export async function listNames(path: string): Promise<readonly string[]> {
  return (await readdir(path).catch(() => [])).sort(compareText);
}
