import { readsAs } from "./edit.ts";
import { ConfigFileError } from "./error.ts";
import { parseConfigFile } from "./parse.ts";
import { repair } from "./repair.ts";
import { CONFIG_FILE_PATH, type ClusterConfigFile } from "./schema/config-file.ts";

/** The settings without which a node is unreachable. */
export type AccessSettings = Pick<ClusterConfigFile, "wifi" | "sshKeys">;

/**
 * Sets the given fields in the text of a config file. All other values are kept, and so are the other lines, unless the
 * file is not written as one field per line. Throws a {@link ConfigFileError} if the file is invalid.
 */
export function withAccess(text: string, settings: AccessSettings): string {
  const fields = Object.entries(settings).filter(([, value]) => value !== undefined);
  const expected = { ...parseConfigFile(text), ...Object.fromEntries(fields) };
  const edited = [
    fields.reduce((result, [name, value]) => replaceField(result, name, render(name, value)), text),
    renderConfigFile(expected),
  ].find((candidate) => readsAs(Buffer.from(candidate), expected));
  if (edited !== undefined) return edited;
  throw new ConfigFileError(CONFIG_FILE_PATH, [
    { message: "wifi and sshKeys cannot be set in this file without changing another value" },
  ]);
}

/** The text of a config file with these values and no comments. */
export function renderConfigFile(config: ClusterConfigFile): string {
  const lines = Object.entries(config).flatMap(([name, value]) => render(name, value));
  return `${lines.join("\n")}\n`;
}

function replaceField(text: string, name: string, replacement: readonly string[]): string {
  const lineEnd = /\r\n|\r|\n/.exec(text)?.[0] ?? "\n";
  const lines = text.split(/\r\n|\r|\n/);
  if (lines.at(-1) === "") lines.pop();
  // The repaired text has the same lines. Its comments are blank, and only top-level fields start in the first column.
  const layout = repair(lines.join("\n")).split("\n");
  let isInField = false;
  let pending = replacement;
  const result = lines.flatMap((line, index) => {
    const plain = layout[index] ?? "";
    if (/^\S/.test(plain)) isInField = plain.toLowerCase().startsWith(`${name.toLowerCase()}:`);
    if (!isInField || plain === "") return [line];
    const inserted = pending;
    pending = [];
    return inserted;
  });
  return [...result, ...pending, ""].join(lineEnd);
}

function render(name: string, value: unknown): readonly string[] {
  if (typeof value !== "object" || value === null || Object.keys(value).length === 0)
    return [`${name}: ${literal(value)}`];
  const lines = Array.isArray(value)
    ? value.map((entry) => `- ${literal(entry)}`)
    : Object.entries(value).map(([field, entry]) => `${field}: ${literal(entry)}`);
  return [`${name}:`, ...lines.map((line) => `  ${line}`)];
}

/** JSON is valid YAML. Invisible characters are escaped, because the parser takes them for mistakes. */
function literal(value: unknown): string {
  return JSON.stringify(value).replace(
    /(?! )[\p{C}\p{Z}]/gu,
    (character) => `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, "0")}`,
  );
}
