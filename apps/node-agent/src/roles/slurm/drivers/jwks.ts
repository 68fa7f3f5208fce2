import { readFile, stat } from "node:fs/promises";
import { bootTimeMs } from "@cluster-os/fencer";
import { systemUnits } from "@cluster-os/host";
import { utf8, type Timeouts } from "@cluster-os/std";
import { readFileIfExists, systemClock, waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import type { JwksObserved } from "../jwks.ts";
import type { LoadedKeys } from "../keys.ts";
import { reloadSecrets } from "./controller.ts";
import { readSecret, SLURM_PATHS, writeSecret } from "./files.ts";

/** A daemon reloads within a second. After this timeout, the next pass tries again. */
const RELOAD_MS = 3000;
/** The resolution of process times in /proc (proc_pid_stat(5)) on all of Debian's architectures, and of {@link bootTimeMs}. */
const MS_PER_TICK = 10;

export async function observeJwks(): Promise<JwksObserved> {
  const [text, loaded] = await Promise.all([
    readSecret(SLURM_PATHS.jwks, "slurm"),
    readFileIfExists(SLURM_PATHS.loadedKeys),
  ]);
  const [signing, ...others] = loaded?.toString("utf8").trim().split("\n") ?? [];
  return { text: text?.toString("utf8"), loaded: signing === undefined ? undefined : { signing, others } };
}

/** slurmctld reads the file itself, and does not run as root. */
export async function writeJwks(text: string): Promise<void> {
  await writeSecret(SLURM_PATHS.jwks, utf8(text), "slurm");
}

/** Waits until slurmctld, sackd and slurmd, if they run, have loaded the installed keys. Throws if one does not. */
export async function loadJwks(
  { signing = "", others }: LoadedKeys,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  try {
    await reloadSecrets("the auth/slurm keys", timeouts, signal);
  } finally {
    // A slurmctld that has newer keys already may reject scontrol until sackd, which signs for that, has them too.
    await ensureKeysLoaded("sackd.service", timeouts, signal);
  }
  await ensureKeysLoaded("slurmd.service", timeouts, signal);
  await writeFileAtomic(SLURM_PATHS.loadedKeys, `${[signing, ...others].join("\n")}\n`, { mode: 0o600 });
}

/**
 * Both daemons reload by starting a new process, so only one that started after the keys were written is known to have them. Jobs
 * keep running.
 */
async function ensureKeysLoaded(
  unit: "sackd.service" | "slurmd.service",
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  const { ctimeMs } = await stat(SLURM_PATHS.jwks);
  const hasLoaded = async (): Promise<boolean> => {
    const pid = Number((await systemUnits.properties(unit, ["MainPID"], signal)).MainPID);
    return pid === 0 || ((await startTimeOf(pid)) ?? 0) > ctimeMs;
  };
  if (await hasLoaded()) return;
  const state = await systemUnits.state(unit, signal);
  // A daemon that is still starting with the old keys cannot be reloaded.
  await systemUnits.command(state === "active" ? "reload" : "restart", unit, { signal, wait: false });
  const what = `${unit} to load the new auth/slurm keys (will retry; see journalctl --unit=${unit})`;
  await waitFor(hasLoaded, { what, timeoutMs: timeouts.ms(RELOAD_MS), everyMs: timeouts.ms(100), signal });
}

/** The start time of a process in Unix milliseconds, at most two ticks early; undefined if it has exited. */
async function startTimeOf(pid: number): Promise<number | undefined> {
  const text = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => undefined);
  // The process name may contain any character, so only the fields after it are parsed.
  const ticks = text
    ?.slice(text.lastIndexOf(")") + 2)
    .split(" ")
    .at(19);
  return ticks === undefined
    ? undefined
    : systemClock.wallTime() - bootTimeMs() + (Number(ticks) - 1) * MS_PER_TICK;
}
