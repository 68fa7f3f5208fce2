/** The mount table. Reading it touches none of the mounted file systems. */
import { readFile } from "node:fs/promises";

/** The source of the read-only covers that storage-guard mounts. */
export const COVER_SOURCE = "cluster-os-guard";

export interface Mount {
  readonly id: string;
  readonly parentId: string;
  /** Major and minor number. A bind mount has those of its source. */
  readonly device: string;
  readonly target: string;
  readonly type: string;
  readonly isCover: boolean;
}

export async function readMounts(): Promise<readonly Mount[]> {
  const text = await readFile("/proc/self/mountinfo", "utf8");
  return [...text.matchAll(/^(\d+) (\d+) (\S+) \S+ (\S+) .*? - (\S+) (\S*)/gm)].map(
    ([, id = "", parentId = "", device = "", target = "", type = "", source]) => ({
      id,
      parentId,
      device,
      target,
      type,
      isCover: source === COVER_SOURCE,
    }),
  );
}

/** The visible one of the mounts at `target`. */
export function topMount(mounts: readonly Mount[], target: string): Mount | undefined {
  const stack = mounts.filter((mount) => mount.target === target);
  return stack.findLast(({ id }) => !stack.some(({ parentId }) => parentId === id));
}

export function coverAt(mounts: readonly Mount[], target: string): Mount | undefined {
  return mounts.find((mount) => mount.target === target && mount.isCover);
}
