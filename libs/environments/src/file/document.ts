/** The YAML level of an environment.yml: fields and lists with their line numbers. */
import { describeSyntaxError, plainSpaces, plainText, type ConfigProblem } from "@cluster-os/config";
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, type Document } from "yaml";
import type { MissingFile } from "./local-files.ts";

export const MAX_ENVIRONMENT_FILE_BYTES = 64 * 1024;
export const MAX_ENTRY_LENGTH = 1024;
/** The YAML parser is slow on deep nesting. */
const MAX_BRACKETS = 1000;

/** An item of a list, or the name of a field. */
export interface Entry {
  readonly text: string;
  readonly line: number;
  /** The place in the file that `line` includes. */
  readonly within?: string;
}

export interface Field extends Entry {
  readonly value: unknown;
}

/** A parsed file, and the problems and notes collected while it is read. */
export class EnvironmentDocument {
  readonly problems: ConfigProblem[] = [];
  readonly notes: string[] = [];
  readonly missing: MissingFile[] = [];
  readonly #lines = new LineCounter();
  readonly #document: Document | undefined;

  constructor(text: string) {
    if (text.split(/[[{]|[-?] (?=[-?] )/).length > MAX_BRACKETS) {
      this.problems.push({ message: "the file is nested too deeply; check that it is the right file" });
      return;
    }
    // The failsafe schema reads every value as text, so that 3.10 and 007 stay as they are.
    this.#document = parseDocument(text.split("\n").map(withPlainLayout).join("\n"), {
      schema: "failsafe",
      lineCounter: this.#lines,
      prettyErrors: false,
      logLevel: "error",
      uniqueKeys: false,
    });
    const [error] = this.#document.errors.toSorted((left, right) => left.pos[0] - right.pos[0]);
    if (error === undefined) return;
    this.problems.push(describeSyntaxError(error, this.#document, this.#lines));
    const tab = text.split("\n").findIndex((line) => /^ *\t/.test(line));
    if (tab >= 0) this.reject({ line: tab + 1 }, "indent with spaces, not with tabs");
  }

  get root(): unknown {
    return this.#document?.contents;
  }

  reject({ line, within }: Omit<Entry, "text">, message: string): void {
    this.problems.push({ line, message: within === undefined ? message : `${within}: ${message}` });
  }

  /** Undefined if the node is not a mapping. */
  fields(node: unknown): readonly Field[] | undefined {
    if (!isMap(node)) return undefined;
    const fields = new Map<string, Field>();
    for (const { key, value } of node.items) {
      const text = plainText(this.text(key) ?? "");
      const field = { text, line: this.#lineOf(key), value: this.#resolve(value) };
      const first = fields.get(text);
      if (first) this.reject(field, `${quote(text)} is already on line ${first.line}; merge the two`);
      else fields.set(text, field);
    }
    return [...fields.values()];
  }

  /** The items of a list, without empty ones. A single value counts as a list of one. */
  items({ value }: Field): readonly unknown[] {
    const items = isSeq(value) ? value.items.map((item) => this.#resolve(item)) : [value];
    return items.filter((item) => !/^(|~|null)$/.test(this.text(item) ?? "-"));
  }

  entries(field: Field): readonly Entry[] {
    return this.items(field).flatMap((item) => this.entry(item) ?? []);
  }

  /** Reports an item that is not one line of text. */
  entry(node: unknown): Entry | undefined {
    const entry = { text: plainText(this.text(node) ?? "").replaceAll("\t", " "), line: this.#lineOf(node) };
    if (!isScalar(node)) this.reject(entry, "expected `- NAME`; check the colons and the indentation");
    else if (entry.text.length > MAX_ENTRY_LENGTH)
      this.reject(entry, `this entry is longer than ${MAX_ENTRY_LENGTH} characters; put one on each line`);
    else if (node.type === "PLAIN" && this.#lines.linePos(node.range?.[1] ?? 0).line > entry.line)
      this.reject(
        entry,
        "this entry continues on the next line; start each entry with `- ` at the same indentation, and end `- pip:` with a colon",
      );
    else if (/[^ -~]/.test(entry.text))
      this.reject(entry, "this entry contains a line break or a character that is not ASCII; type it again");
    else return entry;
    return undefined;
  }

  /** The exact text of a value. Undefined for a list or a mapping. */
  text(node: unknown): string | undefined {
    if (node === null) return "";
    return isScalar(node) ? (node.source ?? "") : undefined;
  }

  /** Only aliases of single values are followed, so that a small file cannot expand to a large one. */
  #resolve(node: unknown): unknown {
    const target = isAlias(node) && this.#document ? node.resolve(this.#document) : undefined;
    return isScalar(target) ? target : node;
  }

  #lineOf(node: unknown): number {
    return this.#lines.linePos(isNode(node) ? (node.range?.[0] ?? 0) : 0).line;
  }
}

/** Quotes the user's text in a message. URLs are left out, because they can contain secrets. */
export function quote(text: string): string {
  return JSON.stringify(text.slice(0, 80).replace(/:\/\/.*/s, "://..."));
}

/** Replaces the tabs, special spaces and dashes that editors and web pages put before a value. */
function withPlainLayout(line: string): string {
  if (line.startsWith("```")) return "";
  return line.replace(/^[\s\p{Cf}]*(\p{Pd}\s+)?(\w+:\s+)?/u, (start) =>
    plainSpaces(start)
      .replaceAll("\t", "    ")
      .replace(/\p{Pd}/u, "-"),
  );
}
