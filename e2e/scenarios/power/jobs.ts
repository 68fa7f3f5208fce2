import type { Machine } from "@cluster-os/lab";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import {
  awaitCompleted,
  awaitGate,
  damagedFiles,
  findDamaged,
  openGate,
  printResult,
  resultOf,
  sha256,
} from "../../support/gated-job.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import type { PowerCluster } from "./cluster.ts";

export type JobKind = "a batch job" | "an array" | "a step on two nodes";

const WITHIN_MS = 1000;
const ATTEMPTS = 5;

/** Cuts a node's power within a second of a job's COMPLETED. Returns the results and logs that are damaged afterwards. */
export async function cutAfterJob(
  cluster: PowerCluster,
  victim: LabNode,
  kind: JobKind,
): Promise<readonly string[]> {
  const controller = cluster.first;
  for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
    const name = uniqueName("job-");
    const job = await start(cluster, victim, kind, name);
    const paths = (kind === "a batch job" ? [""] : ["0", "1"]).flatMap((task) =>
      ["result", "log"].map((type) => `${cluster.home}/${victim.name}/${name}.${type}${task}`),
    );
    const expected = Object.fromEntries(paths.map((path) => [path, sha256(resultOf(name))]));
    const seenFile = `${cluster.home}/${victim.name}/${name}.seen`;
    // The follower reads only after the cut, because a reader makes the writer's node flush.
    const read = `${awaitGate(`${name}-cut`)}; sha256sum ${paths.join(" ")} >${seenFile}; true`;
    const follower = await cluster.submit(controller, read, `--dependency=afterok:${job}`);
    await cluster.awaitGated(victim);

    const offsetMs = await clockOffsetMs(controller.machine);
    const [completedAt] = await Promise.all([
      awaitCompleted(controller.machine, name, kind === "an array" ? 2 : 1),
      openGate(name, [controller.machine, victim.machine]),
    ]);
    const delayMs = Math.round(Date.now() - offsetMs - completedAt);
    if (delayMs > WITHIN_MS) {
      console.log(`        (${delayMs} ms after COMPLETED is too late for a cut)`);
      await controller.machine.run(["scancel", follower]);
      continue;
    }
    await victim.machine.kill();
    console.log(`        (${victim.machine.name} lost power ${delayMs} ms after COMPLETED)`);

    await openGate(`${name}-cut`, [controller.machine]);
    await abandonEpilog(controller.machine, victim);
    await victim.machine.start();
    const damaged = await findDamaged(controller.machine, expected);
    await cluster.eventually(
      "the follower has read the same",
      async () => {
        const seen = await cluster.asUser(controller, "cat", seenFile);
        expect(damagedFiles(expected, seen)).to.deep.equal(damaged);
      },
      6 * MINUTE_MS,
    );
    return damaged;
  }
  return expect.fail(`the host is too busy to cut the power within ${WITHIN_MS} ms; stop other work on it`);
}

/** Otherwise SLURM waits minutes for the job's epilog, and the follower starts only after the node has returned. */
async function abandonEpilog(controller: Machine, victim: LabNode): Promise<void> {
  const update = ["scontrol", "update", `NodeName=${victim.name}`];
  await controller.run([...update, "State=DOWN", "Reason=off"]);
  const { exitCode, stderr } = await controller.exec([...update, "State=RESUME"]);
  // A response that the node sent just before the cut can have resumed it already.
  if (exitCode !== 0) expect(stderr).to.include("Invalid node state specified");
}

async function start(cluster: PowerCluster, victim: LabNode, kind: JobKind, name: string): Promise<string> {
  const controller = cluster.first;
  const file = `${victim.name}/${name}`;
  const script = (task: string): string =>
    `${awaitGate(name)}; ${printResult(name)} | tee ${file}.result${task}`;
  const options = (task: string): string[] => [`--job-name=${name}`, `--output=${file}.log${task}`];
  if (kind === "a batch job") return cluster.submit(victim, script(""), ...options(""));
  if (kind === "an array")
    return cluster.submit(victim, script("$SLURM_ARRAY_TASK_ID"), "--array=0-1", ...options("%a"));
  // It has no batch script, whose own flush could hide a missing one of the step.
  const srun = [
    "srun",
    "--nodes=2",
    "--mem=64",
    `--nodelist=${controller.name},${victim.name}`,
    ...options("%t"),
  ];
  const detached = [
    "systemd-run",
    "--collect",
    "--expand-environment=no",
    `--uid=${cluster.user}`,
    `--working-directory=${cluster.home}`,
  ];
  await controller.machine.run([...detached, ...srun, "sh", "-c", script("$SLURM_PROCID")]);
  const squeue = ["squeue", "--noheader", `--name=${name}`, "--format=%i"];
  return cluster.waitForValue(
    "srun's job",
    async () => (await controller.machine.run(squeue)).trim() || undefined,
  );
}

/** How far the host's clock is ahead of the machine's, to within the time of the fastest response. */
async function clockOffsetMs(machine: Machine): Promise<number> {
  const offsets: number[] = [];
  while (offsets.length < 3) {
    const timeMs = Number(await machine.run(["date", "+%s%3N"]));
    offsets.push(Date.now() - timeMs);
  }
  return Math.min(...offsets);
}
