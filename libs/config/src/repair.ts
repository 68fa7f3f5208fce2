/**
 * Rewrites a hand-edited file as well-formed YAML. A line's name shows where it belongs even if its indentation is
 * wrong; only `sshKeys` exists on two levels. Line numbers and the text inside values do not change.
 */
import { ClusterConfigFile } from "./schema/config-file.ts";
import { subfieldNamed, subfieldsOf } from "./schema/field.ts";
import {
  closingQuotes,
  DASH,
  plainSpaces,
  trimInvisible,
  VERBATIM_FIELDS,
  ZERO_WIDTH,
} from "./typography.ts";

/** The columns of the rewritten file. */
const COLUMN = { field: 0, entry: 2, subfield: 4, item: 6, continuation: 8 } as const;

const ALL_NAMES = new Set(
  Object.entries(subfieldsOf(ClusterConfigFile))
    .flatMap(([name, schema]) => [name, ...Object.keys(subfieldsOf(schema))])
    .map((name) => name.toLowerCase()),
);

/** A line that is neither blank nor a comment. */
interface Line {
  readonly indent: number;
  readonly hasDash: boolean;
  /** The field name before the colon, as written. */
  readonly name: string | undefined;
  readonly value: string;
}

/** The top-level field whose lines are being read. */
interface Section {
  readonly name: string;
  readonly indent: number;
  /** Whether the value is on the following lines. */
  readonly isBlock: boolean;
  /** The indentation of the first line of the value. */
  childIndent?: number;
}

export function repair(text: string): string {
  let section: Section | undefined;
  let openBrackets = 0;
  const repairLine = (raw: string): string => {
    const plain = plainSpaces(raw).trim();
    if (plain === "" || plain.startsWith("#") || plain.startsWith("```")) return "";
    if (/^(---|\.\.\.|%.*)$/.test(plain)) return plain;
    if (/^(-{0,2}—|–-|…)$/.test(plain)) return plain === "…" ? "..." : "---";
    const line = splitLine(raw);
    const isInBrackets = openBrackets > 0 && (section === undefined || !isTopLevel(line, section));
    openBrackets = isInBrackets ? openBrackets + bracketBalance(plain) : bracketsOpenedBy(line);
    if (isInBrackets) return " ".repeat(COLUMN.continuation) + trimInvisible(raw);
    if (line.name !== undefined && isTopLevel(line, section)) {
      const isBlock = /^(#|$)/.test(line.value);
      section = { name: subfieldNamed(ClusterConfigFile, line.name) ?? "", indent: line.indent, isBlock };
      return render(line, COLUMN.field);
    }
    if (section === undefined) return render(line, COLUMN.field);
    section.childIndent ??= line.hasDash ? Math.max(line.indent, section.indent + 2) : line.indent;
    return render(line, columnWithin(line, section));
  };
  return text.split("\n").map(repairLine).join("\n");
}

function splitLine(raw: string): Line {
  const content = trimInvisible(raw);
  const indent = plainSpaces(raw.slice(0, raw.indexOf(content))).replaceAll("\t", "    ").length;
  const hasDash = /^[-•](?!-)/.test(content.slice(0, 2).replaceAll(DASH, "-"));
  const rest = hasDash ? trimInvisible(content.slice(1)) : content;
  const colon = rest.search(/[:：]/);
  const name =
    colon < 0
      ? ""
      : plainSpaces(rest.slice(0, colon))
          .trim()
          .replace(/^["“”'‘’](.*)["“”'‘’]$/, "$1");
  const after = rest.slice(colon + 1);
  // Without a space after the colon, only a known name makes a field: "host:8686" in a list is a value.
  const isSpaced = /^(\s|$)/.test(after.replaceAll(ZERO_WIDTH, ""));
  const isKnown = ALL_NAMES.has(name.toLowerCase()) && !(hasDash && /^\d+$/.test(after));
  const isField = /^[A-Za-z][\w.-]*$/.test(name) && (isSpaced || isKnown);
  return isField
    ? { indent, hasDash, name, value: trimInvisible(after) }
    : { indent, hasDash, name: undefined, value: rest };
}

function isTopLevel({ name, indent, hasDash }: Line, section: Section | undefined): boolean {
  if (name === undefined || hasDash) return false;
  if (section === undefined) return true;
  if (subfieldNamed(subfieldsOf(ClusterConfigFile)[section.name], name) !== undefined)
    return subfieldNamed(ClusterConfigFile, name) !== undefined && indent <= section.indent;
  if (!section.isBlock || indent <= section.indent) return true;
  // At the depth of the section's own lines, the field may be meant for that section only, so it is not moved.
  return ALL_NAMES.has(name.toLowerCase()) && indent < (section.childIndent ?? section.indent + 2);
}

function columnWithin({ name, hasDash, indent }: Line, section: Section): number {
  if (name !== undefined) return hasDash ? COLUMN.entry : COLUMN.subfield;
  if (hasDash) return COLUMN.item;
  // The rest of a wrapped SSH key joins its entry, where it is recognized.
  return indent > section.indent || section.name === "sshKeys" ? COLUMN.continuation : COLUMN.field;
}

function render({ hasDash, name, value }: Line, column: number): string {
  const head = `${" ".repeat(column)}${hasDash ? "- " : ""}${name === undefined ? "" : `${name}: `}`;
  const quoted = requote(value);
  if (quoted !== undefined) return head + quoted;
  if (name !== undefined && VERBATIM_FIELDS.has(name.toLowerCase()))
    return head + (needsQuotes(value) ? singleQuoted(value) : value);
  if (value.startsWith("{")) return head + value;
  // The comment of an SSH key can contain a colon.
  return head + (/^(ssh|ecdsa|sk)-.*:( |$)/.test(value) ? singleQuoted(value) : plainSpaces(value));
}

/** Rewrites a value in quotes of any style. Returns undefined if the value is not in quotes. */
function requote(value: string): string | undefined {
  const quotes = closingQuotes(value);
  if (quotes === undefined) return undefined;
  const visible = value.replaceAll(ZERO_WIDTH, " ");
  const [wellFormed] = /^('([^']|'')*'|"([^"\\]|\\.)*")(?=\s+#|$)/.exec(visible) ?? [];
  if (wellFormed !== undefined) return value.slice(0, wellFormed.length);
  const end = visible.slice(1).search(new RegExp(`[${quotes}](\\s+#|$)`));
  return end < 0 ? undefined : singleQuoted(value.slice(1, end + 1));
}

/** Whether the rest of the line can only be the value itself, although YAML gives a meaning to some of its characters. */
function needsQuotes(value: string): boolean {
  const isYaml = /^["']|^!!str |^[|>][+-]?$|(^|\s)#/.test(value);
  return !isYaml && /^\W|:/.test(value);
}

function singleQuoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

function bracketsOpenedBy({ name = "", value }: Line): number {
  return /^[[{]/.test(value) && !VERBATIM_FIELDS.has(name.toLowerCase()) ? bracketBalance(value) : 0;
}

function bracketBalance(text: string): number {
  const bare = text.replaceAll(/"[^"]*"|'[^']*'|\s#.*/g, "");
  return bare.replaceAll(/[^[{]/g, "").length - bare.replaceAll(/[^\]}]/g, "").length;
}
