import { z } from "zod";
import type { Clock } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";

const LastMount = z.object({ id: z.string(), remountedAt: z.iso.datetime().optional() });

/**
 * Records the current mount in `file`, and returns when it replaced another one. The file is below /run, so the first
 * mount after a boot replaces none: no pod can still hold an older one.
 */
export async function recordMount(file: string, id: string, clock: Clock): Promise<string | undefined> {
  const text = (await readFileIfExists(file))?.toString("utf8");
  const last = text === undefined ? undefined : LastMount.safeParse(JSON.parse(text)).data;
  if (last?.id === id) return last.remountedAt;
  const remountedAt = last === undefined ? undefined : new Date(clock.wallTime()).toISOString();
  await writeFileAtomic(file, JSON.stringify({ id, remountedAt }), { mode: 0o644 });
  return remountedAt;
}
