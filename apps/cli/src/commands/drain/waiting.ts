import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { DrainCluster } from "./cluster.ts";

/** Covers a failover, or a promotion and a demotion with the time for which a candidate must be healthy. */
const TIMEOUT_MS = 600_000;
/** Jobs can run for days, and each poll lists nodes and pods. */
const OPEN_ENDED_POLL_FACTOR = 20;
const POLL_FACTOR = 4;

export interface Obstacle {
  readonly reason: string;
  /** Whether to wait for it without a time limit. */
  readonly isOpenEnded?: boolean;
}

/** Ends a wait at once. Any other CommandError is an obstacle that may pass, such as a failover of slurmctld. */
export class DrainRefusal extends CommandError {}

/** Polls until `check` finds no obstacle, and reports each new one. */
export async function waitUntilClear(
  { node, context: { clock, pollMs, program } }: DrainCluster,
  report: (what: string) => void,
  check: () => Promise<Obstacle | undefined>,
): Promise<void> {
  let deadline = clock.now() + TIMEOUT_MS;
  let reported: string | undefined;
  for (;;) {
    const obstacle = await check().catch((error: unknown): Obstacle => {
      if (error instanceof DrainRefusal || !(error instanceof CommandError)) throw error;
      return { reason: error.message.split("\n", 1).join("") };
    });
    if (obstacle === undefined) return;
    const { reason, isOpenEnded } = obstacle;
    if (reason !== reported) report((reported = reason));
    if (isOpenEnded) deadline = clock.now() + TIMEOUT_MS;
    else if (clock.now() > deadline)
      throw new CommandError(`${node} is cordoned, but must not be powered off yet: ${reason}`, {
        hint: `${program} status; run the command again to wait longer, or cancel with ${program} uncordon ${node}`,
      });
    await delay(pollMs * (isOpenEnded ? OPEN_ENDED_POLL_FACTOR : POLL_FACTOR));
  }
}
