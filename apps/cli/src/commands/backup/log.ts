import type { Clock } from "@cluster-os/std";
import type { Output } from "../../output/printer.ts";
import { openProgress, type Progress } from "../../output/progress.ts";

/** How often a step's progress is repeated where lines cannot be rewritten. */
const LOG_MS = 60_000;

/** In a status line, the text before a colon names the step. */
export function openLog(
  output: Output,
  clock: Pick<Clock, "now">,
): Progress & { status(line: string): void } {
  const progress = openProgress(output, () => clock.now());
  let logged = { phase: "", at: 0 };
  return {
    ...progress,
    status(line) {
      const [phase = ""] = line.split(":");
      progress.statusLines([line]);
      if (output.isTerminal || (phase === logged.phase && clock.now() - logged.at < LOG_MS)) return;
      progress.step(line);
      logged = { phase, at: clock.now() };
    },
  };
}
