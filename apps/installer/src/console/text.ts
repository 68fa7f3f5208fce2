/** Makes any text safe for a terminal: printable ASCII only, which every console font has. */
export function plainText(text: string): string {
  return text
    .normalize("NFKD")
    .replace(/\s+/g, " ")
    .replace(/[\p{Cc}\p{Cf}\p{M}]/gu, "")
    .replace(/[\u2018\u2019]/g, "'")
    .replace(/[\u201c\u201d]/g, '"')
    .replace(/\p{Pd}/gu, "-")
    .replace(/[^ -~]/gu, "?")
    .trim();
}

/** Breaks text into at most `maxLines` lines. If it does not fit, the last line ends with three dots. */
export function wrap(text: string, width: number, maxLines: number): readonly string[] {
  const lines: string[] = [];
  let rest = plainText(text);
  while (rest.length > width && lines.length < maxLines - 1) {
    const space = rest.lastIndexOf(" ", width);
    const end = space > 0 ? space : width;
    lines.push(rest.slice(0, end));
    rest = rest.slice(end).trimStart();
  }
  return [...lines, rest.length > width ? `${rest.slice(0, width - 3)}...` : rest];
}
