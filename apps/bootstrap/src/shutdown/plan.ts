/** Decides what a node does about a planned shutdown, and words the warnings. */
import type { ShutdownPlan } from "@cluster-os/api";

const MINUTE_MS = 60_000;
/** Users are warned when these times remain. */
const WARNINGS_MS = [60, 10, 1].map((minutes) => minutes * MINUTE_MS);
/** After a clock step or a long hang, the reason for the shutdown may be over. */
const EXPIRY_MS = 10 * MINUTE_MS;

export type PlanStep =
  | { readonly kind: "start" | "expire" }
  | { readonly kind: "wait"; readonly forMs: number; readonly isWarningDue: boolean };

/** Only servers start it, so a worker that has missed the cancellation stays on, even after a promotion. `lastMs` is the time of the previous step. */
export function nextStep(
  { atMs, isWarningOnly }: ShutdownPlan,
  isServer: boolean,
  lastMs: number,
  nowMs: number,
): PlanStep {
  if (nowMs >= atMs + EXPIRY_MS) return { kind: "expire" };
  if (nowMs >= atMs && isServer && !isWarningOnly) return { kind: "start" };
  const warnings = WARNINGS_MS.map((before) => atMs - before);
  return {
    kind: "wait",
    forMs: ([...warnings, atMs].find((time) => time > nowMs) ?? atMs + EXPIRY_MS) - nowMs,
    isWarningDue: warnings.some((time) => time > lastMs && time <= nowMs),
  };
}

/** Without a plan, the shutdown starts now. */
export function warningOf(plan?: ShutdownPlan): string {
  const when = plan
    ? `on ${new Date(plan.atMs).toLocaleString("en-GB", { dateStyle: "full", timeStyle: "long" })}`
    : "now";
  return (
    `The cluster shuts down ${when}. Save your work. Notebooks will stop. ` +
    "Running jobs will get SIGTERM, and batch jobs will start again when the cluster is back."
  );
}
