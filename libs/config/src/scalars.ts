/** Converts a YAML scalar to the type that its field needs, where the writer's intent is clear. */
import type { Scalar } from "yaml";
import { z } from "zod";
import { normalizeMac } from "./schema/static-addresses.ts";
import { closingQuotes, plainSpaces, plainText, unquote } from "./typography.ts";

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...["true", "yes", "on"].map((word) => [word, true] as const),
  ...["false", "no", "off"].map((word) => [word, false] as const),
]);

/** Converts other common notations of a field's value to the one in the schema. */
const NOTATIONS: Readonly<Record<string, (text: string) => string>> = {
  mac: normalizeMac,
  country: (text) => text.toUpperCase(),
  openPorts: (text) => text.toLowerCase(),
  firewall: (text) => ({ true: "on", false: "off", undefined: text })[`${BOOLEANS.get(text.toLowerCase())}`],
};

/** The scalar as it was written: "007" and "1e10" are not converted to numbers. */
export function textOf(scalar: Scalar): string {
  return typeof scalar.value === "string" ? scalar.value : (scalar.source ?? "");
}

/**
 * Converts the value of the field `name`. Text that does not fit is returned unchanged, so that the schema
 * rejects it.
 */
export function convert(text: string, name: string, schema: z.ZodType): unknown {
  const plain = plainText(text);
  const value = NOTATIONS[name]?.(plain) ?? plain;
  if (schema instanceof z.ZodBoolean) return BOOLEANS.get(value.toLowerCase()) ?? value;
  if (schema instanceof z.ZodEnum) return value.toLowerCase();
  return isNumeric(schema) && /^\+?\d+(\.0)?$/.test(value) ? Number(value) : value;
}

export function isNumeric(schema: z.ZodType): boolean {
  return schema instanceof z.ZodNumber || (schema instanceof z.ZodUnion && schema.safeParse(1).success);
}

/** The exact text of a network name or password. Typographic quotes around it count as quotes. */
export function verbatimText(scalar: Scalar): string {
  return scalar.type === "PLAIN" ? unquote(textOf(scalar)) : textOf(scalar);
}

/** Finds signs that YAML read a network name or password differently from what its writer meant. */
export function verbatimProblem(scalar: Scalar, name: string, file: string): string | undefined {
  const [start = 0, end = 0] = scalar.range ?? [];
  const written = file.slice(start, end);
  const isPlain = scalar.type === "PLAIN";
  if (scalar.anchor !== undefined || (scalar.tag !== undefined && scalar.tag !== "tag:yaml.org,2002:str"))
    return "starts with a character that has a meaning in YAML; put the value in single quotes";
  if (written.includes("\n") && !scalar.type?.startsWith("BLOCK"))
    return "continues on the next line; write the value on one line, in single quotes";
  // A # that is set off by two spaces and followed by another one is a comment.
  const [gap] = /^[ \t]*#.?/.exec(file.slice(end, end + 200)) ?? [];
  if (isPlain && (gap !== undefined || /\s#/.test(written)) && !/(\t|\s\s)# ?$/.test(gap ?? ""))
    return "is cut off at a #, which starts a comment; put the value in single quotes";
  if (isPlain && closingQuotes(written) !== undefined && unquote(written) === written)
    return "starts with a quote that is not closed; put the value in straight single quotes";
  if (name === "ssid" && plainSpaces(written) !== written)
    return (
      "contains an invisible character, such as a non-breaking space; type the name again, or if the character " +
      'is part of the name, write its code in double quotes, as in "My\\u00A0WiFi"'
    );
  return undefined;
}
