import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { MINUTE_MS, timed } from "./scenario.ts";
import { jobState, onMachine, submit, USER } from "./slurm.ts";

const SCRIPT = "/run/slurm-load.py";
const STOP = "/run/slurm-load.stop";
/** The time for all submitted jobs to finish, even after minutes of key rotations. */
const QUEUE_MS = 4 * MINUTE_MS;
/** Each job is short, so a queue that does not change for this long is stuck. */
const STUCK_MS = MINUTE_MS;
/** The prefix of the submitted jobs' names; see {@link startLoad}. */
const JOBS = "load";

/** Runs one command every `everyMs` until the STOP file exists, and then writes their results. */
const SOURCE = `
import collections, json, os, subprocess, sys, time
order = json.loads(sys.argv[1])
ok, failed, errors, at = collections.Counter(), collections.Counter(), [], 0
while not os.path.exists(${JSON.stringify(STOP)}):
    name, argv = order["commands"][at % len(order["commands"])]
    started, at = time.monotonic(), at + 1
    result = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    (failed if result.returncode else ok)[name] += 1
    if result.returncode: errors.append(f"{name}: {result.stderr.strip()[-200:]}")
    time.sleep(max(0, order["everyMs"] / 1000 - (time.monotonic() - started)))
with open(order["result"] + ".draft", "w") as file: json.dump({"ok": ok, "failed": failed, "errors": errors[:8]}, file)
os.rename(order["result"] + ".draft", order["result"])
`;

export interface LoadResult {
  /** Commands that succeeded and that failed, by name. */
  readonly ok: Readonly<Record<string, number>>;
  readonly failed: Readonly<Record<string, number>>;
  /** SLURM's error messages for the first failures on each machine. */
  readonly errors: readonly string[];
  /** What happened to the submitted jobs. */
  readonly jobs: {
    readonly submitted: number;
    readonly completed: number;
    /** Jobs whose completion slurmctld never registered. */
    readonly unfinished: number;
  };
}

interface Workload {
  readonly result: string;
  readonly everyMs: number;
  readonly commands: readonly (readonly [name: string, argv: readonly string[]])[];
}

/** A load that runs until it is stopped. */
export interface Load {
  stop(): Promise<LoadResult>;
}

/**
 * Starts two commands per second on every machine. Every fourth is an `sbatch` by root or a declared user, and the rest are
 * `sinfo` and `squeue`, so that three small machines keep up. One batch job with two steps per second and one `srun` run
 * throughout. No other job may be running.
 */
export async function startLoad(machines: readonly Machine[], tag: string): Promise<Load> {
  const name = `${JOBS}-${tag}`;
  const results = { machine: "/run/slurm-load.json", steps: "/tmp/slurm-load-steps.json" };
  const [first] = machines;
  const submitter = first ?? expect.fail("no machine");
  for (const { number } of machines) {
    await onMachine(number, "rm", "--force", STOP, ...Object.values(results));
    await onMachine(number, "python3", "-c", `open("${SCRIPT}", "w").write(${JSON.stringify(SOURCE)})`);
  }
  const steps: Workload = { result: results.steps, everyMs: 500, commands: [["step", ["srun", "true"]]] };
  const longJob = await submit(submitter, "--nodes=1", `--wrap=python3 ${SCRIPT} '${JSON.stringify(steps)}'`);
  const wait = `while [ ! -e ${STOP} ]; do sleep 0.2; done`;
  await unit(submitter, unitOf("srun", longJob), ["srun", "--chdir=/tmp", "--nodes=1", "sh", "-c", wait]);
  await timed("both run", async () => {
    const running = await onMachine(
      submitter.number,
      "squeue",
      "--noheader",
      "--states=RUNNING",
      "--format=%i",
    );
    return running.split("\n").filter((id) => id !== "").length === 2;
  });
  const quiet = ["--parsable", "--chdir=/tmp", "--output=/dev/null", `--job-name=${name}`, "--wrap=true"];
  const asUser = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--init-groups", "--reset-env"];
  const queries: Workload["commands"] = [
    ["sinfo", ["sinfo", "--noheader"]],
    ["squeue", ["squeue", "--noheader"]],
    ["sinfo", ["sinfo", "--noheader"]],
  ];
  const commands: Workload["commands"] = [
    ["sbatch", ["sbatch", ...quiet]],
    ...queries,
    [`sbatch of ${USER}`, [...asUser, "sbatch", ...quiet]],
    ...queries,
  ];
  const workload: Workload = { result: results.machine, everyMs: 500, commands };
  for (const machine of machines)
    await unit(machine, unitOf("commands", longJob), ["python3", SCRIPT, JSON.stringify(workload)]);
  return { stop: () => stopLoad(machines, { name, longJob, results }) };
}

interface Running {
  readonly name: string;
  /** The ID of the job that runs throughout. */
  readonly longJob: string;
  readonly results: Readonly<Record<"machine" | "steps", string>>;
}

async function stopLoad(
  machines: readonly Machine[],
  { name, longJob, results }: Running,
): Promise<LoadResult> {
  const submitter = machines[0] ?? expect.fail("no machine");
  for (const { number } of machines) await onMachine(number, "touch", STOP);
  const found: Pick<LoadResult, "ok" | "failed" | "errors">[] = [];
  for (const machine of machines) found.push(await resultOf(machine, results.machine));
  await timed("the job's end", async () => (await jobState(submitter, longJob)) === "COMPLETED");
  for (const machine of machines)
    if ((await machine.exec(["test", "-e", results.steps])).exitCode === 0)
      found.push(await resultOf(machine, results.steps));
  await timed("the end of srun", async () => {
    const { stdout } = await submitter.exec([
      "systemctl",
      "show",
      "--property=ActiveState,Result",
      unitOf("srun", longJob),
    ]);
    return stdout.includes("ActiveState=inactive") && stdout.includes("Result=success");
  });
  const unfinished = await drainQueue(submitter);
  const submitted = found.flatMap(({ ok }) =>
    Object.entries(ok).flatMap(([command, count]) => (command.startsWith("sbatch") ? [count] : [])),
  );
  return {
    ok: sumCounts(found.map(({ ok }) => ok)),
    failed: sumCounts(found.map(({ failed }) => failed)),
    errors: found.flatMap(({ errors }) => errors),
    jobs: { submitted: total(submitted), completed: await completed(submitter, name), unfinished },
  };
}

/**
 * Waits until the queue is empty or stuck: a job whose completion message was rejected stays RUNNING forever. Cancels the
 * remaining jobs, and returns their number.
 */
async function drainQueue({ number }: Machine): Promise<number> {
  let queue: readonly string[] = [];
  let sameSince = performance.now();
  await timed(
    "the end of all jobs",
    async () => {
      const before = queue.join();
      const text = await onMachine(number, "squeue", "--noheader", "--format=%i %T");
      queue = text.split("\n").filter((line) => line !== "");
      if (queue.join() !== before) sameSince = performance.now();
      return queue.length === 0 || performance.now() - sameSince > STUCK_MS;
    },
    QUEUE_MS,
  );
  for (const job of queue) await onMachine(number, "scancel", job.split(" ")[0] ?? "");
  return queue.length;
}

async function resultOf(
  machine: Machine,
  path: string,
): Promise<Pick<LoadResult, "ok" | "failed" | "errors">> {
  let text = "";
  await timed(`the load's result on ${machine.name}`, async () => {
    const { exitCode, stdout } = await machine.exec(["cat", path]);
    text = stdout;
    return exitCode === 0;
  });
  return JSON.parse(text) as LoadResult;
}

/** Counts completed jobs in the completion log, which is replicated between controllers. */
async function completed({ number }: Machine, name: string): Promise<number> {
  const ended = (await onMachine(number, "slurm-completions")).split("\n");
  return ended.filter((line) => line.includes(` Name=${name} JobState=COMPLETED `)).length;
}

/** Summarizes the commands, jobs and failures for the test's output. */
export function describeLoad({ ok, failed, errors, jobs }: LoadResult): string {
  const counts = `${total(Object.values(ok))} commands succeeded, ${total(Object.values(failed))} failed`;
  const ended = `${jobs.completed} of ${jobs.submitted} jobs completed, ${jobs.unfinished} never ended`;
  return [`${counts}; ${ended}`, ...errors].join("\n          ");
}

/**
 * Each load has its own unit names: on a lab machine, systemd may miss that a unit's cgroup is empty, and keep the name in use.
 */
function unitOf(part: "srun" | "commands", longJob: string): string {
  return `slurm-load-${longJob}-${part}`;
}

async function unit(machine: Machine, name: string, command: readonly string[]): Promise<void> {
  await onMachine(machine.number, "systemd-run", "--quiet", `--unit=${name}`, "--", ...command);
}

function sumCounts(all: readonly Readonly<Record<string, number>>[]): Readonly<Record<string, number>> {
  const sums: Record<string, number> = {};
  for (const counts of all)
    for (const [name, count] of Object.entries(counts)) sums[name] = (sums[name] ?? 0) + count;
  return sums;
}

function total(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0);
}
