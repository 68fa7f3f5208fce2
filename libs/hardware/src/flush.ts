import { open, rm } from "node:fs/promises";
import { join } from "node:path";

const MAX_FLUSHES = 16;
const BUDGET_MS = 750;
const BLOCK = new Uint8Array(4_096).fill(0x55);

/**
 * Times synced appends to a temporary file in `directory`, in milliseconds. It stops at the first one that
 * takes at most `enoughMs`, and starts none after 750 ms. The list is empty if the directory cannot be
 * written.
 */
export async function timeFlushes(directory: string, enoughMs: number): Promise<readonly number[]> {
  const path = join(directory, ".flush-test");
  const times: number[] = [];
  const deadline = performance.now() + BUDGET_MS;
  try {
    await using file = await open(path, "w", 0o600);
    do {
      await file.write(BLOCK);
      const start = performance.now();
      await file.datasync();
      times.push(performance.now() - start);
    } while (times.length < MAX_FLUSHES && Math.min(...times) > enoughMs && performance.now() < deadline);
  } catch {
    // A full or read-only disk is reported by the code that stores the node's state.
  }
  await rm(path, { force: true }).catch(() => {});
  return times;
}
