import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { z } from "zod";
import { HOST_SETTINGS, planRaise, planRestore, type SettingValues } from "../host-settings.ts";
import { acquireLock } from "./lock.ts";
import { readIfExists } from "./processes.ts";
import { readBootId } from "./store.ts";

export interface SettingsPaths {
  /** The sysctl directory. Default: /proc/sys. */
  readonly kernel?: string;
  /** The file that stores the values from before the first lab. It is ignored after the host reboots. */
  readonly record?: string;
}

const Saved = z.object({ bootId: z.string(), values: z.record(z.string(), z.string()) });

/** Saves the sysctls that machines share with the host, then raises those that are too low. */
export async function raiseHostSettings(paths: SettingsPaths = {}): Promise<void> {
  const { kernel, record } = withDefaults(paths);
  await using _lock = await lock(record);
  const current = await readSettings(kernel);
  // If another lab is up, the original values are already saved.
  if ((await readSaved(record)) === undefined) {
    const saved = { bootId: await readBootId(), values: current };
    await writeFileAtomic(record, JSON.stringify(saved), { mode: 0o600 });
  }
  await writeSettings(kernel, planRaise(HOST_SETTINGS, current));
}

/** Restores the saved sysctls, unless a lab is still up. */
export async function restoreHostSettings(
  isLabLeft: () => Promise<boolean>,
  paths: SettingsPaths = {},
): Promise<void> {
  const { kernel, record } = withDefaults(paths);
  await using _lock = await lock(record);
  const saved = await readSaved(record);
  if (saved === undefined || (await isLabLeft())) return;
  await writeSettings(kernel, planRestore(saved, await readSettings(kernel)));
  await rm(record);
}

function withDefaults({
  kernel = "/proc/sys",
  record = "/run/cluster-os-lab.json",
}: SettingsPaths): Required<SettingsPaths> {
  return { kernel, record };
}

function lock(record: string): Promise<AsyncDisposable> {
  return acquireLock(`settings ${record}`, { what: "the host's settings", timeoutMs: 10_000 });
}

async function readSaved(record: string): Promise<SettingValues | undefined> {
  const text = await readIfExists(record);
  if (text === undefined) return undefined;
  const { bootId, values } = Saved.parse(JSON.parse(text));
  // After a reboot, the settings have already been reset.
  if (bootId === (await readBootId())) return values;
  await rm(record);
  return undefined;
}

async function readSettings(kernel: string): Promise<SettingValues> {
  const values: Record<string, string> = {};
  for (const { name } of HOST_SETTINGS) {
    const value = await readIfExists(join(kernel, name));
    if (value !== undefined) values[name] = value.trim();
  }
  return values;
}

async function writeSettings(kernel: string, values: SettingValues): Promise<void> {
  for (const [name, value] of Object.entries(values)) await writeFile(join(kernel, name), value);
}
