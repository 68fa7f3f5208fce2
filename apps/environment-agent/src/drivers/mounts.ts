import { mkdir, readFile, rmdir } from "node:fs/promises";
import { tryProgram } from "@cluster-os/host";
import { ignoreMissing } from "@cluster-os/std/drivers";

/** Reading the table touches none of the mounted file systems. */
export async function readMounts(): Promise<readonly { source: string; target: string }[]> {
  const table = await readFile("/proc/self/mounts", "utf8");
  return [...table.matchAll(/^(\S+) (\S+)/gm)].map(([, source = "", target = ""]) => ({ source, target }));
}

export async function isMounted(path: string): Promise<boolean> {
  return (await readMounts()).some(({ target }) => target === path);
}

export async function mount(options: readonly string[], source: string, target: string): Promise<void> {
  await mkdir(target, { recursive: true });
  const { exitCode, stderr } = await tryProgram("mount", [...options, source, target]);
  if (exitCode !== 0) throw new Error(`cannot mount ${source}: ${stderr}`);
}

/**
 * Unmounts everything at and below a path, and removes the mount point. Returns false if a mount is busy. It is never
 * lazy, because a running program would fail at its next import.
 */
export async function unmount(path: string): Promise<boolean> {
  for (;;) {
    const targets = (await readMounts()).map(({ target }) => target);
    const deepest = targets
      .filter((target) => `${target}/`.startsWith(`${path}/`))
      .sort()
      .at(-1);
    if (deepest === undefined) break;
    if ((await tryProgram("umount", [deepest]).catch(() => undefined))?.exitCode !== 0) return false;
  }
  await rmdir(path).catch(ignoreMissing);
  return true;
}
