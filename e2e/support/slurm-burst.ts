import type { Machine } from "@cluster-os/lab";
import { timed } from "./scenario.ts";
import { SAVED_JOBS } from "./slurm-state.ts";
import { onMachine, slurmctldSaid, submit, TOOK_OVER } from "./slurm.ts";

const UNIT = "slurm-burst";
const STOP = "/run/slurm-burst.stop";
const TOLD = "/run/slurm-burst.told";
const SECONDS = 90;
/** A loss that comes before anything was told shows nothing. */
const TOLD_FIRST = 10;

/** Submits a held job some ten times a second, and writes down each id with when it was asked for and told, in milliseconds. */
const programFor = (name: string): string =>
  [
    `exec > ${TOLD}`,
    `for i in $(seq ${SECONDS * 10}); do`,
    `if [ -e ${STOP} ]; then exit; fi`,
    "asked=$(date +%s%3N)",
    `id=$(sbatch --parsable --hold --job-name=${name} --chdir=/tmp --wrap=true) && echo "$id $asked $(date +%s%3N)"`,
    "sleep 0.1",
    "done",
  ].join("\n");

interface Told {
  readonly id: number;
  readonly askedMs: number;
  readonly toldMs: number;
}

/** What became of the jobs that were told to somebody before a controller was lost. */
export interface Survival {
  readonly told: number;
  readonly lost: number;
  /** How long before the lost controller's last answer the first of the lost ones was told, in seconds. */
  readonly lostWithinSeconds: number;
  /** How many were told by the one that took over, and are lost as well. */
  readonly lostLater: number;
  /** All ids that were told, before and after. */
  readonly ids: readonly number[];
}

/** Ids that were told before slurmctld saved any job at all are given again. */
export async function haveJobsSaved(controller: Machine, user: Machine): Promise<void> {
  const id = await submit(user, "--hold", "--wrap=true");
  await timed("slurmctld has saved its jobs", async () => {
    return (await controller.exec(["test", "-s", SAVED_JOBS])).exitCode === 0;
  });
  await onMachine(user.number, "scancel", id);
}

/**
 * Submits jobs from a machine until it is asked what became of them; meanwhile the controller is to be lost, and `next` to take over.
 * The first ones have been told when this returns.
 */
export async function startBurst(machine: Machine): Promise<(next: Machine) => Promise<Survival>> {
  const name = `burst-${machine.number}`;
  await machine.run(["rm", "--force", STOP, TOLD]);
  // In a unit of its own: what runs from outside is not resumed with the machine.
  const unit = ["systemd-run", "--quiet", "--collect", `--unit=${UNIT}`, "--"];
  await machine.run([...unit, "sh", "-c", programFor(name)]);
  await timed("the first jobs of the burst", async () => {
    const { stdout } = await machine.exec(["cat", TOLD]);
    return stdout.split("\n").length > TOLD_FIRST;
  });
  return async (next) => {
    await machine.run(["touch", STOP]);
    await timed("the end of the burst", async () => {
      return (await machine.exec(["systemctl", "is-active", "--quiet", UNIT])).exitCode !== 0;
    });
    const told = (await onMachine(machine.number, "cat", TOLD)).split("\n").map((line): Told => {
      const [id, askedMs, toldMs] = line.split(" ").map(Number);
      return { id: id ?? NaN, askedMs: askedMs ?? NaN, toldMs: toldMs ?? NaN };
    });
    const there = await onMachine(machine.number, "squeue", "--noheader", `--name=${name}`, "--format=%A");
    await onMachine(machine.number, "scancel", `--name=${name}`);
    const tookOverMs = (await slurmctldSaid(next, TOOK_OVER)).at(-1) ?? NaN;
    return survival(told, new Set(there.split("\n").map(Number)), tookOverMs);
  };
}

function survival(told: readonly Told[], there: ReadonlySet<number>, tookOverMs: number): Survival {
  const before = told.filter(({ toldMs }) => toldMs < tookOverMs);
  // One that was asked for before and told after, by a machine that was frozen in between, may be either controller's.
  const after = told.filter(({ askedMs }) => askedMs > tookOverMs);
  const isLost = ({ id }: Told): boolean => !there.has(id);
  const lost = before.filter(isLost);
  const lastMs = before.at(-1)?.toldMs ?? 0;
  return {
    told: before.length,
    lost: lost.length,
    lostWithinSeconds: (lastMs - (lost[0]?.toldMs ?? lastMs)) / 1000,
    lostLater: after.filter(isLost).length,
    ids: told.map(({ id }) => id),
  };
}

/** Those that are there more than once. */
export function repeated(ids: readonly number[]): readonly number[] {
  return ids.filter((id, at) => ids.indexOf(id) !== at);
}
