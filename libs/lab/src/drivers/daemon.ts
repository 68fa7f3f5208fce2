import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";

export interface DaemonOptions {
  /** The file for its output. A pipe would kill the daemon when its parent exits, or keep the parent from exiting. */
  readonly log: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Starts a program in its own session, so that it outlives this process. Throws if it cannot be spawned. */
export async function startDaemon(
  [program = "", ...args]: readonly string[],
  { log, env }: DaemonOptions,
): Promise<ChildProcess> {
  const file = await open(log, "w", 0o600);
  try {
    const child = spawn(program, args, {
      cwd: "/",
      detached: true,
      stdio: ["ignore", file.fd, file.fd],
      ...(env === undefined ? {} : { env }),
    });
    await once(child, "spawn");
    child.unref();
    return child;
  } finally {
    await file.close();
  }
}
