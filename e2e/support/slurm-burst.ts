import type { Machine } from "@cluster-os/lab";
import { timed } from "./scenario.ts";
import { SAVED_JOBS } from "./slurm-state.ts";
import { onMachine, slurmctldLogTimes, submit, TOOK_OVER } from "./slurm.ts";

const UNIT = "slurm-burst";
const STOP = "/run/slurm-burst.stop";
const ACKNOWLEDGED = "/run/slurm-burst.acknowledged";
const SECONDS = 90;
/** A controller failure proves nothing unless some jobs were acknowledged before it. */
const MIN_ACKNOWLEDGED = 10;

/** Submits about ten held jobs per second, and records each ID with its submission and acknowledgement times in milliseconds. */
const scriptFor = (name: string): string =>
  [
    `exec > ${ACKNOWLEDGED}`,
    `for i in $(seq ${SECONDS * 10}); do`,
    `if [ -e ${STOP} ]; then exit; fi`,
    "submitted=$(date +%s%3N)",
    `id=$(sbatch --parsable --hold --job-name=${name} --chdir=/tmp --wrap=true) && echo "$id $submitted $(date +%s%3N)"`,
    "sleep 0.1",
    "done",
  ].join("\n");

interface Submission {
  readonly id: number;
  readonly submittedMs: number;
  readonly acknowledgedMs: number;
}

/** What happened to the jobs that a controller acknowledged before it failed. */
export interface Survival {
  readonly acknowledged: number;
  readonly lost: number;
  /** Seconds from the acknowledgement of the first lost job to the failed controller's last acknowledgement. */
  readonly lostWithinSeconds: number;
  /** How many jobs the new controller acknowledged that were lost too. */
  readonly lostLater: number;
  /** All acknowledged IDs, from before and after the failover. */
  readonly ids: readonly number[];
}

/** Makes slurmctld save its jobs once. Without any saved jobs, a new controller reuses acknowledged IDs. */
export async function ensureJobsSaved(controller: Machine, user: Machine): Promise<void> {
  const id = await submit(user, "--hold", "--wrap=true");
  await timed("slurmctld has saved its jobs", async () => {
    return (await controller.exec(["test", "-s", SAVED_JOBS])).exitCode === 0;
  });
  await onMachine(user.number, "scancel", id);
}

/**
 * Starts submitting jobs from a machine, and returns once the first are acknowledged. The caller then makes the controller fail.
 * The returned function takes the new controller, stops the burst, and reports which jobs survived.
 */
export async function startBurst(machine: Machine): Promise<(next: Machine) => Promise<Survival>> {
  const name = `burst-${machine.number}`;
  await machine.run(["rm", "--force", STOP, ACKNOWLEDGED]);
  // Run in a transient unit, because a process that was started from outside does not resume with a frozen machine.
  const unit = ["systemd-run", "--quiet", "--collect", `--unit=${UNIT}`, "--"];
  await machine.run([...unit, "sh", "-c", scriptFor(name)]);
  await timed("the first jobs of the burst", async () => {
    const { stdout } = await machine.exec(["cat", ACKNOWLEDGED]);
    return stdout.split("\n").length > MIN_ACKNOWLEDGED;
  });
  return async (next) => {
    await machine.run(["touch", STOP]);
    await timed("the end of the burst", async () => {
      return (await machine.exec(["systemctl", "is-active", "--quiet", UNIT])).exitCode !== 0;
    });
    const submissions = (await onMachine(machine.number, "cat", ACKNOWLEDGED))
      .split("\n")
      .map((line): Submission => {
        const [id, submittedMs, acknowledgedMs] = line.split(" ").map(Number);
        return { id: id ?? NaN, submittedMs: submittedMs ?? NaN, acknowledgedMs: acknowledgedMs ?? NaN };
      });
    const queued = await onMachine(machine.number, "squeue", "--noheader", `--name=${name}`, "--format=%A");
    await onMachine(machine.number, "scancel", `--name=${name}`);
    const tookOverMs = (await slurmctldLogTimes(next, TOOK_OVER)).at(-1) ?? NaN;
    return survival(submissions, new Set(queued.split("\n").map(Number)), tookOverMs);
  };
}

function survival(
  submissions: readonly Submission[],
  queued: ReadonlySet<number>,
  tookOverMs: number,
): Survival {
  const before = submissions.filter(({ acknowledgedMs }) => acknowledgedMs < tookOverMs);
  // A job that was submitted before the takeover and acknowledged after it, on a machine that was frozen in between, may belong
  // to either controller.
  const after = submissions.filter(({ submittedMs }) => submittedMs > tookOverMs);
  const isLost = ({ id }: Submission): boolean => !queued.has(id);
  const lost = before.filter(isLost);
  const lastMs = before.at(-1)?.acknowledgedMs ?? 0;
  return {
    acknowledged: before.length,
    lost: lost.length,
    lostWithinSeconds: (lastMs - (lost[0]?.acknowledgedMs ?? lastMs)) / 1000,
    lostLater: after.filter(isLost).length,
    ids: submissions.map(({ id }) => id),
  };
}

/** Returns the IDs that occur more than once. */
export function repeated(ids: readonly number[]): readonly number[] {
  return ids.filter((id, at) => ids.indexOf(id) !== at);
}
