import { open } from "node:fs/promises";

/** Limits the number of open files. */
const BATCH_SIZE = 256;

/** Fsyncs files and directories. The calls run concurrently, so that the file system commits its journal once for the batch. */
export async function flush(paths: readonly string[]): Promise<void> {
  for (let at = 0; at < paths.length; at += BATCH_SIZE)
    await Promise.all(paths.slice(at, at + BATCH_SIZE).map(flushOne));
}

async function flushOne(path: string): Promise<void> {
  const file = await open(path, "r");
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
