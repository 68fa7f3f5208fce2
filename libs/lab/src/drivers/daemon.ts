import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";
import { waitFor } from "@cluster-os/std/drivers";
import { LabError } from "../lab-error.ts";
import type { ProcessRef } from "../state.ts";
import { isAlive, readIfExists, readProcess } from "./processes.ts";

export interface DaemonOptions {
  /** The file for its output. A pipe would kill the daemon when its parent exits, or keep the parent from exiting. */
  readonly log: string;
  readonly env?: Readonly<NodeJS.ProcessEnv>;
}

/** Starts a program in its own session, so that it outlives this process. Throws if it cannot be spawned. */
export async function startDaemon(
  [program = "", ...args]: readonly string[],
  { log, env = process.env }: DaemonOptions,
): Promise<ChildProcess> {
  const file = await open(log, "w", 0o600);
  try {
    const child = spawn(program, args, {
      cwd: "/",
      detached: true,
      stdio: ["ignore", file.fd, file.fd],
      // Callers search the log, where color codes would hide what they wait for.
      env: { ...env, FORCE_COLOR: undefined },
    });
    await once(child, "spawn");
    child.unref();
    return child;
  } finally {
    await file.close();
  }
}

const START_TIMEOUT_MS = 120_000;

/** Starts a daemon and waits until it is ready. If it exits first, throws a LabError with its last line of output. */
export async function startAndWait(
  what: string,
  argv: readonly string[],
  log: string,
  isReady: () => Promise<boolean>,
): Promise<ProcessRef> {
  const { pid } = await startDaemon(argv, { log });
  const info = pid === undefined ? undefined : await readProcess(pid);
  await waitFor(async () => !(await isAlive(info)) || (await isReady()), {
    what,
    timeoutMs: START_TIMEOUT_MS,
    everyMs: 50,
  });
  if (info !== undefined && (await isAlive(info))) return { pid: info.pid, startTicks: info.startTicks };
  const lastLine = (await readIfExists(log))?.trim().split("\n").at(-1);
  throw new LabError(`${what} did not start: ${lastLine || "no output"}`, { log });
}
