import type { Machine } from "@cluster-os/lab";
import { delay, waitFor } from "@cluster-os/std/drivers";

/** When jobs were acknowledged, in milliseconds since the power was cut. */
export interface Acknowledged {
  /** With a new submission every second, as from many users. */
  readonly newMs: number;
  /** With sequential retries, as from one user. SLURM's clients keep trying a failed controller for a long time. */
  readonly repeatedMs: number;
}

export interface PowerCut {
  readonly machine: Machine;
  /** Submits a job on another machine, and returns whether it was acknowledged. */
  readonly submit: () => Promise<boolean>;
  readonly timeoutMs: number;
}

/** Cuts a machine's power and submits jobs in both ways until each succeeds. `cutAt` comes from {@link monotonicMs}. */
export async function cutPower(cut: PowerCut): Promise<Acknowledged & { readonly cutAt: number }> {
  const cutAt = monotonicMs();
  await cut.machine.kill();
  const repeated = waitFor(cut.submit, {
    what: "an acknowledged job",
    timeoutMs: cut.timeoutMs,
    everyMs: 250,
  }).then(() => monotonicMs() - cutAt);
  const [newMs, repeatedMs] = await Promise.all([firstOfMany(cut, cutAt), repeated]);
  return { cutAt, newMs, repeatedMs };
}

/**
 * Starts a submission every second until one is acknowledged. Early attempts hang for a long time, but do not block later ones.
 */
async function firstOfMany({ submit, timeoutMs }: PowerCut, cutAt: number): Promise<number> {
  const tries: Promise<number>[] = [];
  for (;;) {
    tries.push(acknowledgedMs(submit, cutAt));
    const pause = delay(1000).then(() => undefined);
    const acknowledged = await Promise.race([Promise.any(tries).catch(() => pause), pause]);
    if (acknowledged !== undefined) return acknowledged;
    if (monotonicMs() - cutAt > timeoutMs) throw new Error("no job is acknowledged");
  }
}

/** Submits a job and returns the milliseconds since `cutAt`. Rejects if the job is not acknowledged. */
async function acknowledgedMs(submit: PowerCut["submit"], cutAt: number): Promise<number> {
  if (await submit()) return monotonicMs() - cutAt;
  throw new Error("not acknowledged");
}

/** Reads the monotonic clock, which lab machines share with the host. */
function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
