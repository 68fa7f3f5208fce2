import type { Lab } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { MINUTE_MS } from "../support/scenario.ts";
import { scaled } from "./deadline.ts";
import { findProblem } from "./invariants.ts";
import { withProgress } from "./log.ts";

export const RECOVERY_TIMEOUT_MS = 12 * MINUTE_MS;
/** Each check starts a dozen processes, which take CPU time from the recovery. */
export const POLL_MS = 4_000;
const STEADY_MS = 20_000;

/** Returns the time since which the cluster is healthy. It must stay so for a while, because a failure takes seconds to be detected. */
export function waitForRecovery(lab: Lab): Promise<number> {
  let since: number | undefined;
  const check = async (): Promise<number> => {
    const checkedAt = performance.now();
    const problem = await findProblem(lab).catch(describeError);
    since = problem === undefined ? (since ?? checkedAt) : undefined;
    if (since !== undefined && checkedAt - since >= STEADY_MS) return since;
    throw new Error(problem ?? `it has been healthy for less than ${STEADY_MS / 1000} s`);
  };
  return waitFor(withProgress(check), {
    what: "a healthy cluster",
    timeoutMs: scaled(RECOVERY_TIMEOUT_MS),
    everyMs: scaled(POLL_MS),
  });
}
