import { mkdir, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { writeFileIfChanged } from "@cluster-os/std/drivers";

/** The device plugin gives pods the GPUs that this file does not list, and none while it is missing. */
const JOB_GPUS = "/run/cluster-os-gpus/jobs";

export async function publishGpus(files: readonly string[] | undefined): Promise<void> {
  if (!files) return rm(JOB_GPUS, { force: true });
  await mkdir(dirname(JOB_GPUS), { recursive: true });
  await writeFileIfChanged(JOB_GPUS, files.map((file) => `${file}\n`).join(""), { mode: 0o644 });
}
