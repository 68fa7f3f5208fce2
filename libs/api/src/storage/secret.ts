import type { z } from "zod";
import { STORAGE_SECRET_ENTRY } from "./names.ts";

/** The `data` of a storage Secret that holds `value`. */
export function storageSecretData(value: object): Readonly<Record<string, string>> {
  return { [STORAGE_SECRET_ENTRY]: Buffer.from(JSON.stringify(value)).toString("base64") };
}

/** The value in a storage Secret, or undefined if there is no valid one. */
export function readStorageSecret<Schema extends z.ZodType>(
  secret: { readonly data?: Readonly<Record<string, string>> | undefined } | undefined,
  schema: Schema,
): z.output<Schema> | undefined {
  return parseStorageJson(
    Buffer.from(secret?.data?.[STORAGE_SECRET_ENTRY] ?? "", "base64").toString(),
    schema,
  );
}

/** Returns undefined for invalid text. It throws no error, because the message could quote a key. */
export function parseStorageJson<Schema extends z.ZodType>(
  text: string,
  schema: Schema,
): z.output<Schema> | undefined {
  try {
    return schema.safeParse(JSON.parse(text)).data;
  } catch {
    return undefined;
  }
}
