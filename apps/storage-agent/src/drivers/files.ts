import { chmod, mkdir } from "node:fs/promises";
import { readTextIfExists } from "@cluster-os/std/drivers";
import type { z } from "zod";

export async function makeDirectory(path: string, mode: number): Promise<void> {
  await mkdir(path, { recursive: true, mode });
  await chmod(path, mode);
}

/** Undefined if there is no such file. An error names the bad fields but never quotes the file, which may hold keys. */
export async function readJson<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const text = await readTextIfExists(path);
  if (text === undefined) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error(`${path} is not valid JSON`);
  }
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  throw new Error(
    `${path} has invalid fields: ${result.error.issues.map((issue) => issue.path.join(".")).join(", ")}`,
  );
}
