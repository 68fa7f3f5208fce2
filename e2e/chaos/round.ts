/** One round: inject faults under load, revert them, wait for the recovery, and check the invariants. */
import type { Lab, Machine } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { rolesOf } from "../support/health.ts";
import { MINUTE_MS, waitForValue } from "../support/scenario.ts";
import type { Borrowers } from "./borrowers.ts";
import { scaled, withDeadline } from "./deadline.ts";
import { inject } from "./faults.ts";
import type { HomeWriter } from "./home-writer.ts";
import { violations, type Identity } from "./invariants.ts";
import type { JobOutputs } from "./job-outputs.ts";
import { submitHeldJob } from "./jobs.ts";
import { log, withProgress } from "./log.ts";
import { POLL_MS, RECOVERY_TIMEOUT_MS, waitForRecovery } from "./recovery.ts";
import type { RoundResult } from "./report.ts";
import { describeFault, isTargeted, type Round } from "./schedule.ts";
import type { Snapshots } from "./snapshots.ts";
import type { StatusWatch } from "./status-watch.ts";
import type { Writer } from "./writer.ts";

export interface RoundContext {
  readonly lab: Lab;
  readonly identity: Identity;
  readonly writer: Writer;
  readonly home: HomeWriter;
  readonly status: StatusWatch;
  readonly borrowers: Borrowers;
  readonly snapshots: Snapshots;
  readonly outputs: JobOutputs | undefined;
  /** The held jobs whose IDs sbatch has printed. None may ever disappear. */
  readonly jobs: string[];
}

/** What a round has found so far. An error must not discard it. */
type Progress = {
  -readonly [Key in "recoveryMs" | "loans" | "snapshots" | "jobs"]?: NonNullable<RoundResult[Key]>;
} & { readonly faults: string[]; readonly violations: string[] };

export async function runRound(round: Round, context: RoundContext): Promise<RoundResult> {
  const progress: Progress = { faults: [], violations: [] };
  await runSteps(round, context, progress).catch((error: unknown) =>
    progress.violations.push(describeError(error)),
  );
  progress.violations.push(...context.status.takeViolations());
  log(`round ${round.number}: ${progress.violations.join("; ") || "no violations"}`);
  const now = performance.now();
  return {
    round,
    ...progress,
    writes: context.writer.tally.take(now),
    homeWrites: context.home.tally.take(now),
  };
}

async function runSteps(round: Round, context: RoundContext, progress: Progress): Promise<void> {
  const { lab, identity, writer, home, borrowers, snapshots, outputs, jobs } = context;
  const machines = await lab.machines();
  const machineAt = (offset: number): Promise<Machine> =>
    lab.machine(1 + ((round.number + offset) % machines.length));
  await snapshots.writeMarker(await machineAt(0));
  const servers = await serversOf(lab, round);
  const targets = machines.filter(({ number }) => isTargeted(number, round.faults));
  const completeJobs = await outputs?.submit(lab, targets);
  const holdJob = async (machine: Machine): Promise<number> => jobs.push(await submitHeldJob(machine));
  await waitForValue("a durable submission", async () => holdJob(await machineAt(0)));
  // The faults start while one loan is being granted and another returned, and before writeback could store the jobs' output.
  await borrowers.replace();
  await completeJobs?.();
  const { result: background } = await withFaults(lab, round, progress.faults, (reverting) =>
    Promise.all([
      borrowers.churn(reverting),
      snapshots.take(servers).then((isTaken) => ({ isTaken, isDuringFaults: isTaken && !reverting.aborted })),
      Promise.allSettled(
        machines
          .filter((machine) => !targets.includes(machine))
          .slice(0, 1)
          .map(holdJob),
      ),
    ]),
  );
  const revertedAt = performance.now();
  progress.recoveryMs = (await waitForRecovery(lab)) - revertedAt;
  log(`round ${round.number}: recovered in ${(progress.recoveryMs / 1000).toFixed(0)} s`);
  const [replaced, { isTaken, isDuringFaults }] = await withDeadline(
    "the requests that started during the faults",
    RECOVERY_TIMEOUT_MS,
    background,
  );

  // A check throws if, for example, the API does not respond.
  const check = (): Promise<readonly string[]> =>
    violations(lab, identity, { writes: writer.tally.acknowledged(), jobs });
  const options = {
    what: "the check of the invariants",
    timeoutMs: scaled(5 * MINUTE_MS),
    everyMs: scaled(POLL_MS),
  };
  progress.violations.push(...(await waitFor(withProgress(check), options)));
  progress.violations.push(...(await home.violations(round.number)));
  if (outputs) progress.violations.push(...(await outputs.violations(await machineAt(1))));
  progress.jobs = { durable: jobs.length, completed: outputs ? targets.length : 0 };

  if (!isTaken)
    await waitFor(async () => snapshots.take(await serversOf(lab, round)), {
      ...options,
      what: "a snapshot",
    });
  await snapshots.changeMarker(await machineAt(1));
  const { violations: damaged, ...read } = await snapshots.check(await machineAt(2), "sample");
  progress.violations.push(...damaged);
  progress.snapshots = { ...read, isDuringFaults };

  progress.loans = { replaced, verified: await borrowers.verify() };
}

/** The servers, with the round's targets last. */
async function serversOf(lab: Lab, { faults }: Round): Promise<readonly Machine[]> {
  const { servers } = await waitForValue("the roles", () => rolesOf(lab));
  const rank = ({ number }: Machine): number => Number(isTargeted(number, faults));
  return servers.toSorted((left, right) => rank(left) - rank(right));
}

/**
 * Injects the faults, starts `work`, and reverts the faults after the round's duration or an error. It does not wait for the work,
 * which may be blocked until the cluster has recovered.
 */
async function withFaults<T>(
  lab: Lab,
  { number, faults, durationS }: Round,
  descriptions: string[],
  work: (reverting: AbortSignal) => Promise<T>,
): Promise<{ readonly result: Promise<T> }> {
  const reverting = new AbortController();
  const partitionUndos: (() => Promise<void>)[] = [];
  const otherUndos: (() => Promise<void>)[] = [];
  try {
    for (const fault of faults) {
      const { isHit, undo } = await inject(lab, fault);
      (fault.kind === "partition" ? partitionUndos : otherUndos).push(undo);
      descriptions.push(`${describeFault(fault)}${isHit ? "" : " (skipped: not running)"}`);
      log(`round ${number}: ${descriptions.at(-1)}`);
    }
    const result = work(reverting.signal);
    await delay(durationS * 1000);
    return { result };
  } finally {
    reverting.abort();
    // A machine that starts while the network heals could restore the partition.
    for (const undos of [partitionUndos, otherUndos])
      for (const one of await Promise.allSettled(undos.map((undo) => undo())))
        if (one.status === "rejected")
          log(`round ${number}: cannot revert a fault: ${describeError(one.reason)}`);
  }
}
