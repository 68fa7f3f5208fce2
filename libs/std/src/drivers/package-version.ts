import { join } from "node:path";
import { readFileIfExists } from "./files.ts";

/**
 * Reads the full version of the installed cluster-os package, which its postinst writes into `directory` beside the programs. The
 * programs themselves contain only the number of the release. Returns undefined in a checkout.
 */
export async function readPackageVersion(directory: string): Promise<string | undefined> {
  return (await readFileIfExists(join(directory, "version")))?.toString().trim() || undefined;
}
