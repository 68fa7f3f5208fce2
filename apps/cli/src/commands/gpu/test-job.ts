/** Checks that a SLURM job sees a node's GPU. */
import { SLURM_CLUSTER_NAME, SlurmCluster, type SlurmClusterSpec } from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { readObject } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { waitForApi } from "../../cluster/wait-for-api.ts";

/** After a reboot, the node reports its cards, the operator reconfigures SLURM, and slurmd waits for /home. */
const REGISTRATION_MS = 300_000;
const QUEUE_SECONDS = 60;
/** A state with a suffix, such as * for a node that does not respond, is not among them. */
const IN_SERVICE = /^(idle|mixed|allocated|completing|planned)[+-]?$/;

export interface JobResult {
  readonly isFailed: boolean;
  readonly text: string;
}

interface Registration {
  readonly partitions: readonly string[];
  readonly gres: string;
  readonly state: string;
}

export async function runTestJob(node: string, server: Host, context: Context): Promise<JobResult> {
  const untested = (why: string): JobResult => ({
    isFailed: false,
    text: `no test job was run, because ${why}`,
  });
  const cluster = await waitForApi(context, () =>
    readObject<{ readonly spec?: Partial<SlurmClusterSpec> }>(server, {
      resource: SlurmCluster,
      name: SLURM_CLUSTER_NAME,
    }),
  );
  if (cluster === undefined) return untested("the cluster has no SLURM");
  if (cluster.spec?.resources?.gpuPercent === 0) return untested("gpuPercent leaves all GPUs to pods");
  const seen = await awaitRegistration(node, server, context);
  if (seen?.partitions.length === 0) return untested("the node is in no SLURM partition that is up");
  if (seen === undefined || !offersGpu(seen)) {
    const why = seen ? `it is ${seen.state}, with the resources ${seen.gres}` : "sinfo fails";
    return { isFailed: true, text: `SLURM does not offer the GPU: ${why}; run ${context.program} doctor` };
  }
  const job = [
    ...["srun", `--nodelist=${node}`, `--partition=${seen.partitions.join()}`, "--gres=gpu:1", "--time=1"],
    ...[`--immediate=${QUEUE_SECONDS}`, "--chdir=/tmp", "--quiet", "nvidia-smi", "--list-gpus"],
  ];
  const { exitCode, stdout, stderr } = await server.capture(["timeout", String(3 * QUEUE_SECONDS), ...job]);
  if (exitCode === 0 && stdout.startsWith("GPU "))
    return { isFailed: false, text: `a job sees ${stdout.trim()}` };
  if (/nodes are busy|Immediate execution impossible/.test(stderr))
    return untested("the node is busy with other jobs; SLURM offers its GPU");
  return {
    isFailed: true,
    text: `the test job failed with exit code ${exitCode}: ${job.join(" ")}\n${stdout}${stderr}`.trim(),
  };
}

function offersGpu({ gres, state }: Registration): boolean {
  return /(^|,)gpu:/.test(gres) && IN_SERVICE.test(state);
}

/** Returns the last that SLURM reported about the node, or undefined if it does not respond. */
async function awaitRegistration(
  node: string,
  server: Host,
  { clock, pollMs }: Context,
): Promise<Registration | undefined> {
  const deadline = clock.now() + REGISTRATION_MS;
  for (;;) {
    const sinfo = ["sinfo", "--all", "--noheader", "--Node", `--nodes=${node}`, "--format=%R %G %T %a"];
    const { exitCode, stdout } = await server.capture(sinfo);
    const rows = stdout.split("\n").flatMap((line) => (line.endsWith(" up") ? [line.split(" ")] : []));
    const [, gres = "", state = ""] = rows[0] ?? [];
    const seen = exitCode === 0 ? { partitions: rows.map(([name = ""]) => name), gres, state } : undefined;
    if ((seen && (rows.length === 0 || offersGpu(seen))) || clock.now() >= deadline) return seen;
    await delay(4 * pollMs);
  }
}
