import { join } from "node:path";
import { rejectNewerFormat } from "../format.ts";
import { readFileIfExists } from "./files.ts";

/**
 * Throws unless this release supports the state directory. The file `format` contains the version of the
 * directory's layout and of all files in it, and the version is 1 if it is missing. Call this before writing
 * to the directory.
 */
export async function checkStateDirectory(directory: string, supported = 1): Promise<void> {
  const path = join(directory, "format");
  const text = (await readFileIfExists(path))?.toString("utf8").trim() ?? "1";
  if (!/^[1-9][0-9]{0,8}$/.test(text))
    throw new Error(`${path} is damaged: it must hold one number; copy it from another node`);
  rejectNewerFormat(directory, { version: Number(text) }, supported);
}
