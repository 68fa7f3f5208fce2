import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Output } from "../output/printer.ts";
import { ApiOutageError } from "./api-errors.ts";
import type { Context } from "./context.ts";

const WAIT_SECONDS = 90;
/** The servers may be overloaded already. */
const POLL_FACTOR = 4;

/** A command makes many requests, but prints the waiting notice only once. */
const notified = new WeakSet<Output>();

/** Repeats `attempt` while it throws {@link ApiOutageError}, for a limited time. It must be safe to apply twice. */
export async function waitForApi<T>(context: Context, attempt: () => Promise<T>): Promise<T> {
  const { clock, pollMs, program, stderr } = context;
  let deadline: number | undefined;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ApiOutageError)) throw error;
      const now = clock.now();
      deadline ??= now + WAIT_SECONDS * 1000;
      if (now >= deadline) {
        const reason = error.message.split("\n", 1).join("");
        throw new CommandError(`the Kubernetes API was unavailable for ${WAIT_SECONDS} s: ${reason}`, {
          hint: `${program} doctor; when the API is back, check whether the change was made before you repeat it`,
          cause: error,
        });
      }
    }
    if (!notified.has(stderr)) stderr.write(`Waiting up to ${WAIT_SECONDS} s for the Kubernetes API ...\n`);
    notified.add(stderr);
    await delay(POLL_FACTOR * pollMs);
  }
}
