import { readdir, writeFile } from "node:fs/promises";

/** Seconds of writing on a wired link, and under a minute on WiFi. Linux's own limit is a fifth of the available memory. */
export const DIRTY_LIMIT_BYTES = 128 * 2 ** 20;
const FALLBACK_PERCENT = 10;

/**
 * Limits the unwritten data of the kernel's CephFS mounts. sysfs does not show which mount a device belongs to, so this covers all.
 * Linux stores the limit as a share of its own, so it varies with the available memory.
 */
export async function limitDirtyPages(directory: string = "/sys/class/bdi"): Promise<void> {
  for (const device of (await readdir(directory)).filter((name) => name.startsWith("ceph-"))) {
    const set = (name: string, value: number): Promise<void> =>
      writeFile(`${directory}/${device}/${name}`, String(value), { flag: "r+" });
    // A minimum from before could exceed the new maximum.
    await set("min_ratio", 0);
    // Linux rejects a size above its own limit, which is low while memory is short.
    await set("max_bytes", DIRTY_LIMIT_BYTES).catch(() => set("max_ratio", FALLBACK_PERCENT));
    // Without it, the limit applies only once the whole node has many dirty pages.
    await set("strict_limit", 1);
    // A device's allowance follows its share of recent writes, so an idle mount could buffer almost nothing.
    await set("min_bytes", DIRTY_LIMIT_BYTES / 2).catch(() => {});
  }
}
