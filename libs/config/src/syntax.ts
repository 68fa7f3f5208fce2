/** The messages for a file that is not YAML. The library's own messages may quote a secret, so they are not passed on. */
import { visit, type Document, type LineCounter, type YAMLError } from "yaml";
import type { ConfigProblem } from "./error.ts";
import { foreignKeyProblem } from "./schema/ssh-keys.ts";

const NOT_A_FIELD =
  "this line is not a field; write it as `name: value`, or put a # before it to make it a comment";
const NEEDS_QUOTES = "the value starts with a character that has a meaning in YAML; put it in single quotes";

const SYNTAX: Readonly<Record<string, string>> = {
  BAD_DQ_ESCAPE: "a backslash has a special meaning in double quotes; use single quotes",
  BAD_INDENT: "the indentation does not match the line above",
  BAD_SCALAR_START: NEEDS_QUOTES,
  BLOCK_AS_IMPLICIT_KEY: "a field starts where a value is expected; check the quotes and the indentation",
  MISSING_CHAR: "a quote, bracket, comma or colon is missing",
  MULTILINE_IMPLICIT_KEY: NOT_A_FIELD,
  MULTIPLE_DOCS: "a second YAML document starts here; remove the line with ---",
  TAB_AS_INDENT: "indent with spaces, not with tabs",
};

const SAVE_AS_TEXT = "save it as plain text, for example with Notepad";
const FORMATS: readonly (readonly [RegExp, string])[] = [
  [
    /^\s*\{\\rtf/,
    "the file is rich text (RTF); in TextEdit, choose Format > Make Plain Text and save it again, or use Notepad",
  ],
  [/^(PK\p{Cc}|ÐÏ\p{Cc}à)/u, `the file is a word processor document or an archive; ${SAVE_AS_TEXT}`],
  [/^\s*<(!doctype|html|\?xml)/i, `the file is a web page or an XML document; ${SAVE_AS_TEXT}`],
  [
    /^\0+$/,
    "the file contains only zero bytes, as after an interrupted write; write it again and eject the drive before you remove it",
  ],
  [/\0/, "the file is damaged or is not text; save it as plain text in UTF-8"],
];

/** Recognizes content that explains all other problems: another file format, or a pasted key file. */
export function foreignContent(text: string): ConfigProblem | undefined {
  const format = FORMATS.find(([pattern]) => pattern.test(text));
  if (format) return { line: 1, message: format[1] };
  for (const [at, line] of text.split("\n").entries()) {
    const message = line.trimStart().startsWith("#") ? undefined : foreignKeyProblem(line);
    if (message !== undefined) return { line: at + 1, message };
  }
  return undefined;
}

export function describeSyntaxError(error: YAMLError, document: Document, lines: LineCounter): ConfigProblem {
  const [position] = error.pos;
  const at = (offset: number, message: string): ConfigProblem => ({
    line: lines.linePos(offset).line,
    message,
  });
  if (error.message.startsWith("Implicit map keys need")) return at(position, NOT_A_FIELD);
  if (/^Missing closing|^Flow .* end with/.test(error.message))
    return at(startOfUnclosed(document, position), "a quote, bracket, comma or colon is missing");
  return at(position, SYNTAX[error.code] ?? "this is not valid YAML; write each field as `name: value`");
}

/** The parser notices a missing quote or bracket where the value ends, which can be many lines after its start. */
function startOfUnclosed(document: Document, position: number): number {
  let start = position;
  visit(document, {
    Value: (_, node) => {
      const isDelimited = "items" in node ? node.flow === true : node.type?.startsWith("QUOTE") === true;
      if (isDelimited && node.range && node.range[0] < position && position <= node.range[2])
        start = node.range[0];
    },
  });
  return start;
}
