/** Where slurmctld's saved state is, and how far its replicas are. */
import { findCondition } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { BLOCK_BYTES } from "@cluster-os/replication";
import { machineOf } from "./machines.ts";
import { timed } from "./scenario.ts";
import { onMachine, slurmCluster, submit } from "./slurm.ts";

const SLURM_STATE = "/var/lib/slurm/slurmctld";
/** Where slurmctld saves its jobs. */
export const SAVED_JOBS = `${SLURM_STATE}/job_state`;
const SLURM_REPLICA = "/var/lib/cluster-os/replicas/slurmctld";

/** slurmctld saves a start within some fifteen seconds, see libs/slurm/src/unsaved.ts: in a later second, to be sure. */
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

/** Of the file with the jobs: those that came last are at its end. */
const HASH_OF_LAST_BLOCK = [
  `file=${SAVED_JOBS}`,
  `tail --bytes=$(( ($(stat --format=%s $file) - 1) % ${BLOCK_BYTES} + 1 )) $file | sha256sum`,
].join("\n");

/** Whether another machine has on its disk what the controller saved of its jobs last: blocks are named after what is in them. */
export async function isReplicated(controller: Machine, other: Machine): Promise<boolean> {
  const [hash] = (await onMachine(controller.number, "sh", "-c", HASH_OF_LAST_BLOCK)).split(" ");
  // Most machines keep none, and have no such folder.
  return (await other.exec(["find", SLURM_REPLICA, "-name", hash ?? ""])).stdout !== "";
}

/** The machines that keep what slurmctld saves, but its own. */
export async function copiesBeside(lab: Lab, controller: Machine): Promise<readonly Machine[]> {
  const { replicas = [] } = (await slurmCluster()).status ?? {};
  const machines = await Promise.all(replicas.map(({ node }) => machineOf(lab, node)));
  return machines.filter(({ number }) => number !== controller.number);
}

export async function isFailoverReady(): Promise<boolean> {
  const { conditions } = (await slurmCluster()).status ?? {};
  return findCondition(conditions, "FailoverReady")?.status === "True";
}
