import type { Context } from "../../cluster/context.ts";
import { shortMessage } from "../../output/environments.ts";
import { openProgress } from "../../output/progress.ts";

/** In these stages, a new message is a new reason for the wait. */
const WAITING = ["Pending", "Retrying", "Distributing"];

/** Runs `work`, which reports its stages. Each stage gets a line, and a terminal also shows the latest message. */
export async function withStages<T>(
  { stderr, clock }: Context,
  work: (report: (stage: string, message: string) => void) => Promise<T>,
): Promise<T> {
  const progress = openProgress(stderr, () => clock.now());
  let last = { stage: "", line: "" };
  try {
    return await work((stage, message) => {
      const line = `${stage.padEnd(13)} ${shortMessage(message)}`.trimEnd();
      if (line === last.line) return;
      const isStep = stage !== last.stage || WAITING.includes(stage);
      progress.statusLines(isStep ? [] : [`           ${line}`]);
      if (isStep) progress.step(line);
      last = { stage, line };
    });
  } finally {
    progress.end();
  }
}
