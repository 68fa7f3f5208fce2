import { stat } from "node:fs/promises";
import { systemUnits } from "@cluster-os/host";
import { QueryCache } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import type { JobLimits } from "../limits.ts";

const UNIT = "slurmd.service";
/** `systemctl set-property` stores its settings here, with and without `--runtime`. */
const DROP_IN_DIRECTORIES = ["/run", "/etc"].map((root) => `${root}/systemd/system.control/${UNIT}.d`);

const cache = new QueryCache<JobLimits>(600_000, systemClock);

/** The limits of slurmd's unit. systemd is queried only after the unit has restarted or a property was set. */
export async function observeLimits(signal: AbortSignal): Promise<JobLimits> {
  const dropIns = await Promise.all(DROP_IN_DIRECTORIES.map((path) => stat(path).catch(() => undefined)));
  const version = [systemUnits.invocation(UNIT), ...dropIns.map((one) => one?.mtimeMs)].join();
  return cache.get(version, () => systemUnits.properties(UNIT, ["MemoryMax", "AllowedCPUs"], signal));
}

export async function setLimits(limits: JobLimits, signal: AbortSignal): Promise<void> {
  try {
    await systemUnits.setProperties(UNIT, { ...limits }, signal);
  } finally {
    cache.forget();
  }
}
