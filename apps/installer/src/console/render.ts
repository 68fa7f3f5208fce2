/** Lays out a report for the screen and for the serial port. */
import type { Report } from "./report.ts";
import { plainText, wrap } from "./text.ts";

export const ROWS = 25;
/** The last of the 80 columns stays empty, because writing to it can scroll the screen. */
const WIDTH = 79;
const LABEL_WIDTH = 15;
const MAX_PROBLEM_LINES = 4;
const MAX_SERIAL_LINE = 500;

/** Returns exactly {@link ROWS} lines. */
export function renderScreen({ title, summary, problems, login }: Report): readonly string[] {
  const rule = "-".repeat(WIDTH);
  const top = [
    ...hanging(" ", title, 1),
    rule,
    ...summary.flatMap(({ label, text, maxLines = 1 }) =>
      hanging(` ${label}`.padEnd(LABEL_WIDTH), text, label === "Waiting for" ? 3 : maxLines),
    ),
    "",
  ];
  const bottom = [rule, ...hanging(" ", login, 1)];
  const room = ROWS - top.length - bottom.length;
  const middle = problems.length === 0 ? [] : [" Problems", ...renderProblems(problems, room - 1)];
  return [...top, ...middle, ...Array<string>(room - middle.length).fill(""), ...bottom];
}

function renderProblems(problems: readonly string[], room: number): readonly string[] {
  const lines: string[] = [];
  for (const [index, problem] of problems.entries()) {
    const next = hanging(" * ", problem, MAX_PROBLEM_LINES);
    const left = problems.length - index;
    if (lines.length + next.length > room - (left > 1 ? 1 : 0))
      return [...lines, `   ${left} more; run cluster-os doctor to see all.`];
    lines.push(...next);
  }
  return lines;
}

function hanging(prefix: string, text: string, maxLines: number): readonly string[] {
  return wrap(text, WIDTH - prefix.length, maxLines).map(
    (line, index) => (index === 0 ? prefix : " ".repeat(prefix.length)) + line,
  );
}

/** The escape sequences that draw `lines` over whatever is on the screen, with the cursor hidden. */
export function paint(lines: readonly string[]): string {
  const rows = lines.map((line, index) => `\x1b[${index + 1};1H${line}\x1b[K`);
  return `\x1b[0m\x1b[?25l${rows.join("")}\x1b[J`;
}

/** One line for each thing that differs from the report that was sent `before`. */
export function renderChanges(before: Report | undefined, now: Report): readonly string[] {
  const known = new Set(before === undefined ? [] : linesOf(before));
  const isResolved = before !== undefined && before.problems.length > 0 && now.problems.length === 0;
  return [...linesOf(now).filter((line) => !known.has(line)), ...(isResolved ? ["Problems: none"] : [])].map(
    (line) => `cluster-os: ${plainText(line).slice(0, MAX_SERIAL_LINE)}`,
  );
}

function linesOf({ summary, problems, login }: Report): readonly string[] {
  return [
    ...summary.map(({ label, text, serialText = text }) => `${label}: ${serialText}`),
    ...problems.map((problem) => `Problem: ${problem}`),
    `Login: ${login}`,
  ];
}
