import { lstat, readlink } from "node:fs/promises";
import { isAbsolute, join } from "node:path";

const MAX_LINKS = 40;

/**
 * Like realpath, but another user's link must lead to something of that user's. Otherwise they could make root read any file.
 * Open the result without following links.
 */
export async function resolveOwnedLinks(path: string): Promise<string> {
  let links = 0;
  const walk = async (from: string, rest: string): Promise<string> => {
    let current = isAbsolute(rest) ? "/" : from;
    for (const name of rest.split("/")) {
      const next = join(current, name);
      const entry = await lstat(next);
      if (entry.isSymbolicLink() && ++links > MAX_LINKS) throw new Error(`${path} has too many links`);
      current = entry.isSymbolicLink() ? await walk(current, await readlink(next)) : next;
      if (current !== next && ![0, process.getuid?.(), (await lstat(current)).uid].includes(entry.uid))
        throw new Error(
          `${next} is a user's link to ${current}, which that user does not own; name the target itself if you mean it`,
        );
    }
    return current;
  };
  return walk(process.cwd(), path);
}
