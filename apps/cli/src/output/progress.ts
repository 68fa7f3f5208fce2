import type { Output } from "./printer.ts";

/** Shows the progress of a long operation. */
export interface Progress {
  /** Prints a permanent line for a completed step. */
  step(what: string): void;
  /** Replaces the live status lines, which only a terminal shows. */
  statusLines(lines: readonly string[]): void;
  /** Removes the live status lines. The steps remain. */
  end(): void;
}

/** Prints one line per step, with the elapsed time. On a terminal, the live status lines stay below them. */
export function openProgress(output: Output, now: () => number): Progress {
  const startedAt = now();
  const line = (what: string): string =>
    `${((now() - startedAt) / 1000).toFixed(1).padStart(7)} s  ${what}\n`;
  if (!output.isTerminal) {
    return { step: (what) => output.write(line(what)), statusLines: () => {}, end: () => {} };
  }
  let shown: readonly string[] = [];
  const draw = (steps: string, statusLines: readonly string[]): void => {
    output.write(
      erase(shown.length) +
        steps +
        statusLines.map((text) => `${text.slice(0, output.columns - 1)}\n`).join(""),
    );
    shown = statusLines;
  };
  return {
    step: (what) => draw(line(what), shown),
    statusLines: (lines) => draw("", lines),
    end: () => draw("", []),
  };
}

/** Moves up and clears to the end of the screen (ECMA-48 CPL and ED). */
function erase(lines: number): string {
  return lines === 0 ? "" : `\u001b[${lines}F\u001b[J`;
}
