/** Undefined if the text is absent, is not JSON or does not match the schema. */
export function parseJson<T>(schema: { parse(value: unknown): T }, text: string | undefined): T | undefined {
  try {
    return schema.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}
