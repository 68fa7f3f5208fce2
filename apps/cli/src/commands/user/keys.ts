import { normalizeSshKeys } from "@cluster-os/api";
import { foreignKeyProblem, userKeyProblem } from "@cluster-os/config";
import { CommandError, type Context } from "../../command.ts";

const MAX_FILE_BYTES = 64 * 1024;

/** Reads public keys, one per line. No message quotes a line, because the file could be a private key. */
export async function readSshKeys(
  paths: readonly string[],
  readFile: Context["readFile"],
): Promise<string[]> {
  const keys: string[] = [];
  for (const path of paths) {
    const bytes = await readFile(path, MAX_FILE_BYTES + 1);
    if (bytes.length > MAX_FILE_BYTES)
      throw new CommandError(`${path} is too large for a public key file`, { hint: "name a .pub file" });
    const count = keys.length;
    for (const [at, raw] of new TextDecoder().decode(bytes).split("\n").entries()) {
      const line = raw.trim().replaceAll(/[ \t]+/g, " ");
      if (line === "" || line.startsWith("#")) continue;
      const foreign = foreignKeyProblem(line);
      if (foreign !== undefined)
        throw new CommandError(`${path} is not an OpenSSH public key`, {
          hint: /private/i.test(foreign) ? `it is a private key; name its .pub file` : foreign,
        });
      const problem = userKeyProblem(line);
      if (problem !== undefined) throw new CommandError(`line ${at + 1} of ${path} ${problem}`);
      keys.push(line);
    }
    if (keys.length === count)
      throw new CommandError(`${path} contains no key`, { hint: "name a .pub file" });
  }
  return normalizeSshKeys(keys);
}
