/** restic's include and exclude patterns for names that users chose. */
import type { Range } from "./parts.ts";

const LAST = "\u{10FFFF}";

export function literalPattern(path: string): string {
  return path.replace(/[\\*?[\]]/g, "\\$&");
}

/** Excludes what lies outside the range. The patterns on the two sides of a boundary are complements, whatever bytes a name has. */
export function outsidePatterns(root: string, { from, to }: Range): string[] {
  const [before, after] = [from, to].map((boundary = "") => {
    const [less, greater] = [[] as string[], [] as string[]];
    let prefix = `${literalPattern(root)}/`;
    for (const character of boundary) {
      if (character === "/") greater.push(`${prefix}?*`);
      else {
        if (!prefix.endsWith("/")) less.push(prefix);
        less.push(`${prefix}[^\\${character}-${LAST}]*`);
        greater.push(`${prefix}[^\x01-\\${character}]*`);
      }
      // restic would resolve a name that is only dots.
      prefix += character === "." ? "\\." : literalPattern(character);
    }
    return { less, greater: boundary === "" ? [] : [...greater, `${prefix}*`] };
  });
  return [...(before?.less ?? []), ...(after?.greater ?? [])];
}

/**
 * A line of a pattern file. restic expands variables in it and trims it, but ignores a final slash.
 * It reports a byte that is not UTF-8 as U+FFFD, which matches that byte only in a class.
 */
export function reportedPatternLine(path: string): string {
  return `${escapeLine(literalPattern(path).replaceAll("\uFFFD", "[\uFFFD]"))}/\n`;
}

function escapeLine(pattern: string): string {
  return pattern.replaceAll("$", () => "$$").replaceAll("\n", `[^\x01-\t\v-${LAST}]`);
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

/** The same for a path that Go has quoted, without the quotes. It can hold bytes that are not UTF-8. */
export function quotedPatternLine(quoted: string): Buffer {
  const pieces = [...quoted.matchAll(/\\(x..|u.{4}|U.{8}|.)|[^\\]+/g)].map(([plain, code]) => {
    if (code === undefined) return Buffer.from(escapeLine(literalPattern(plain)));
    if (code.startsWith("x")) return Buffer.from(code.slice(1), "hex");
    const text =
      code.length > 1 ? String.fromCodePoint(parseInt(code.slice(1), 16)) : (ESCAPES[code] ?? code);
    return Buffer.from(escapeLine(literalPattern(text)));
  });
  return Buffer.concat([...pieces, Buffer.from("/\n")]);
}
