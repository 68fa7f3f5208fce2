import { readFileIfExists } from "@cluster-os/std/drivers";

/** Number of CAP_SYS_TIME (linux/capability.h). */
const CAP_SYS_TIME = 25n;

/**
 * Returns whether this host may set its clock. It checks the capabilities of PID 1, because the caller may have dropped
 * CAP_SYS_TIME. In a container, the clock belongs to the container's host.
 */
export async function canSetClock(root: string = "/"): Promise<boolean> {
  const status = (await readFileIfExists(`${root}proc/1/status`))?.toString("utf8") ?? "";
  const bounding = /^CapBnd:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  return bounding !== undefined && ((BigInt(`0x${bounding}`) >> CAP_SYS_TIME) & 1n) === 1n;
}
