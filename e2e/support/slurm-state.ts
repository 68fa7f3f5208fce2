/** Where slurmctld's saved state is, and how far its replicas are. */
import { findCondition } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { MANIFESTS_DIRECTORY } from "@cluster-os/replication";
import { machineOf } from "./machines.ts";
import { timed } from "./scenario.ts";
import { onMachine, slurmCluster, submit } from "./slurm.ts";

const SLURM_STATE = "/var/lib/slurm/slurmctld";
/** Where slurmctld saves its jobs. */
export const SAVED_JOBS = `${SLURM_STATE}/job_state`;
const SLURM_REPLICA = "/var/lib/cluster-os/replicas/slurmctld";

/**
 * Whether slurmctld saved its jobs in a later second than this job's start. That takes up to about 15 s
 * (libs/slurm/src/unsaved.ts).
 */
export async function isStartSaved(controller: Machine, id: string): Promise<boolean> {
  const { jobs } = JSON.parse(
    await onMachine(controller.number, "scontrol", "show", "job", id, "--json"),
  ) as {
    readonly jobs: readonly { readonly start_time: { readonly number: number } }[];
  };
  const savedAt = await onMachine(controller.number, "stat", "--format=%Y", SAVED_JOBS);
  return Number(savedAt) > (jobs[0]?.start_time.number ?? Number.POSITIVE_INFINITY);
}

/** Makes slurmctld save its jobs by submitting a held one, whose ID is returned. The next save is at least five seconds away. */
export async function awaitSave(controller: Machine, login: Machine): Promise<string> {
  const savedAt = (): Promise<string> => onMachine(controller.number, "stat", "--format=%.Y", SAVED_JOBS);
  const before = await savedAt();
  const held = await submit(login, "--hold", "--wrap=true");
  await timed("slurmctld has saved its jobs", async () => (await savedAt()) !== before);
  return held;
}

/**
 * Whether `other` has a complete snapshot with the jobs that the controller saved last. A manifest holds each file's SHA-256, and is
 * written after all blocks, so the jobs' scripts have arrived too.
 */
export async function isReplicated(controller: Machine, other: Machine): Promise<boolean> {
  const [hash = ""] = (await onMachine(controller.number, "sha256sum", SAVED_JOBS)).split(" ");
  // The output is empty on a machine that is not a replica.
  const { stdout } = await other.exec([
    "sh",
    "-c",
    `cat ${SLURM_REPLICA}/${MANIFESTS_DIRECTORY}/*[0-9] | base64`,
  ]);
  return Buffer.from(stdout, "base64").includes(hash, 0, "hex");
}

/** Whether slurmctld has saved a job of this name. It has then also saved every job that was submitted earlier. */
export async function isSaved(controller: Machine, jobName: string): Promise<boolean> {
  return (await controller.exec(["grep", "--quiet", "--text", jobName, SAVED_JOBS])).exitCode === 0;
}

/** Returns the machines other than the controller that have a replica of slurmctld's state. */
export async function otherReplicas(lab: Lab, controller: Machine): Promise<readonly Machine[]> {
  const { replicas = [] } = (await slurmCluster()).status ?? {};
  const machines = await Promise.all(replicas.map(({ node }) => machineOf(lab, node)));
  return machines.filter(({ number }) => number !== controller.number);
}

export async function isFailoverReady(): Promise<boolean> {
  const { conditions } = (await slurmCluster()).status ?? {};
  return findCondition(conditions, "FailoverReady")?.status === "True";
}
