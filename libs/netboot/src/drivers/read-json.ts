import { readFileSync } from "node:fs";
import type { z } from "zod";

/** Undefined if the file is missing or invalid. It is synchronous, because stalled storage can occupy the thread pool. */
export function readJson<T>(path: string, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.parse(JSON.parse(readFileSync(path, "utf8")));
  } catch {
    return undefined;
  }
}
