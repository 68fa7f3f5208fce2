import { SLURM_NODE_DIRECTORY, STORAGE_FILES_LOST_PATH, StorageFilesLost } from "@cluster-os/api";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { jobsOnNodeArguments, planLostFiles } from "@cluster-os/slurm";
import { describeError } from "@cluster-os/std";
import type { RoleContext } from "../../role.ts";
import type { CheckedHost } from "./host.ts";

/** A copy of the last record that was acted on. */
const HANDLED_PATH = `${SLURM_NODE_DIRECTORY}/files-lost.json`;
/** The period while a record cannot be acted on yet. */
const RETRY_MS = 2000;

export interface LostFilesOptions extends Pick<RoleContext, "self" | "logger"> {
  readonly host: Pick<CheckedHost, "changed" | "read" | "write" | "slurm">;
}

/** Keeps a job that lost its open files on shared storage from passing for a good one. It needs no Kubernetes API. */
export function lostFilesLoop({ host, self, logger }: LostFilesOptions): LoopSpec {
  const round = async (signal: AbortSignal): Promise<number | undefined> => {
    const record = await host.read(STORAGE_FILES_LOST_PATH);
    if (record === undefined || record === (await host.read(HANDLED_PATH))) return RESYNC_MS;
    const { name } = await self(signal);
    const jobs = await host.slurm("squeue", jobsOnNodeArguments(name), signal);
    const actions = planLostFiles(name, StorageFilesLost.parse(JSON.parse(record)), jobs);
    if (actions === undefined) return undefined;
    const failures: string[] = [];
    for (const { job, comment, requeue } of actions) {
      logger.warn("a job lost its open files on shared storage", { job, requeue });
      try {
        await host.slurm("scontrol", ["update", `JobId=${job}`, `AdminComment=${comment}`], signal).catch(
          // SLURM does not update a finished job, but requeues it.
          (error: unknown) => logger.warn("cannot comment on the job", { job, error: describeError(error) }),
        );
        if (requeue) await host.slurm("scontrol", ["requeue", job], signal);
      } catch (error) {
        failures.push(`job ${job}: ${describeError(error)}`);
      }
    }
    // The next pass finds only the jobs that have not been requeued.
    if (failures.length > 0) throw new Error(`cannot requeue ${failures.join("; ")}`);
    await host.write(HANDLED_PATH, record);
    return RESYNC_MS;
  };
  return {
    name: "slurm lost files",
    everyMs: RETRY_MS,
    triggers: [host.changed(STORAGE_FILES_LOST_PATH)],
    round,
  };
}
