import { rename, rm } from "node:fs/promises";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";

const ATTEMPTS = 5;
const MODE = { mode: 0o644 };

/**
 * Edits a text file that other programs edit too, without a common lock. The result is written to a temporary file, which
 * replaces the original only if that has not changed in the meantime. Returns whether it wrote.
 */
export async function editSharedFile(path: string, edit: (text: string) => string): Promise<boolean> {
  // Latin-1 keeps every byte, whatever the file's encoding is.
  const read = async (): Promise<string> => (await readFileIfExists(path))?.toString("latin1") ?? "";
  const tempPath = `${path}.cluster-os`;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const before = await read();
    const after = edit(before);
    if (after === before) return false;
    const content = Buffer.from(after, "latin1");
    try {
      await writeFileAtomic(tempPath, content, MODE);
      if ((await read()) !== before) continue;
      await rename(tempPath, path).catch((error: unknown) => {
        // In a container the file is a mount point, which writeFileAtomic writes in place.
        if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
        return writeFileAtomic(path, content, MODE);
      });
      return true;
    } finally {
      await rm(tempPath, { force: true });
    }
  }
  throw new Error(`could not update ${path}: another program keeps changing it`);
}
