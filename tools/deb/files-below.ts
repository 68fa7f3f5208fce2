import { readdir } from "node:fs/promises";
import { join } from "node:path";

/**
 * The regular files below a directory, as sorted relative paths. A recursive `readdir` would follow links to directories, which
 * in a Debian tree form loops (/usr/bin/X11) or lead to the host's files (/var/run).
 */
export async function filesBelow(directory: string): Promise<string[]> {
  const files: string[] = [];
  const visit = async (parent: string): Promise<void> => {
    for (const entry of await readdir(join(directory, parent), { withFileTypes: true })) {
      if (entry.isDirectory()) await visit(join(parent, entry.name));
      else if (entry.isFile()) files.push(join(parent, entry.name));
    }
  };
  await visit("");
  return files.sort();
}
