import { join } from "node:path";
import { refuseNewerFormat } from "../format.ts";
import { readFileIfExists } from "./files.ts";

/**
 * The file `format` holds the version of a state directory's layout and of all files in it. Without it, the version is 1.
 * Call this before anything in the directory is written.
 */
export async function checkStateDirectory(directory: string, supported = 1): Promise<void> {
  const path = join(directory, "format");
  const text = (await readFileIfExists(path))?.toString("utf8").trim() ?? "1";
  if (!/^[1-9][0-9]{0,8}$/.test(text))
    throw new Error(`${path} is damaged: it must hold one number; copy it from another node`);
  refuseNewerFormat(directory, { version: Number(text) }, supported);
}
