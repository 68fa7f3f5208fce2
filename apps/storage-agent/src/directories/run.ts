/** Child processes for everything that touches the shared file system, where any call can block. */
import type { Timeouts } from "@cluster-os/std";
import { execa } from "execa";

const TIMEOUT_MS = 30_000;

/** What ends the wait for a program or a call. */
export interface Limits {
  readonly timeouts: Timeouts;
  readonly signal?: AbortSignal | undefined;
}

export interface RunOptions extends Limits {
  /** Used as it is. Default: 30 s, scaled. */
  readonly timeoutMs?: number;
  /** Exit codes other than 0 that are a result and not an error. */
  readonly allowedCodes?: readonly number[];
}

export interface RunResult {
  readonly stdout: string;
  readonly exitCode: number;
}

/** A program failed. Without an exit code it timed out, was killed or did not start. */
export class ProgramError extends Error {
  override readonly name: string = "ProgramError";
  readonly exitCode: number | undefined;

  constructor(message: string, exitCode: number | undefined) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** Waits for a call of the probe, which cannot be cancelled, until the timeout or the abort. */
export async function bounded<T>(
  what: string,
  call: () => Promise<T>,
  { timeouts, signal }: Limits,
): Promise<T> {
  signal?.throwIfAborted();
  const timeoutMs = timeouts.ms(TIMEOUT_MS);
  const stopped = Promise.withResolvers<never>();
  const stop = (reason: string): void => stopped.reject(new Error(`${what} ${reason}`));
  const onAbort = (): void => stop("was interrupted");
  const timer = setTimeout(stop, timeoutMs, `did not finish within ${timeoutMs / 1000} s`);
  signal?.addEventListener("abort", onAbort, { once: true });
  try {
    return await Promise.race([call(), stopped.promise]);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", onAbort);
  }
}

/** Runs a program. Settles at the timeout even if the process is blocked in the kernel and cannot be killed. */
export async function run(
  program: string,
  args: readonly string[],
  { timeouts, signal, timeoutMs = timeouts.ms(TIMEOUT_MS), allowedCodes = [] }: RunOptions,
): Promise<RunResult> {
  signal?.throwIfAborted();
  // In a process group of its own, so that the children of a script are killed with it.
  const child = execa(program, args, {
    reject: false,
    detached: true,
    stdin: "ignore",
    env: { LC_ALL: "C" },
  });
  const stopped = Promise.withResolvers<never>();
  const stop = (reason: string): void => {
    stopped.reject(new ProgramError(`${program} ${reason}`, undefined));
    try {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } catch {
      // It has exited already.
    }
  };
  const onAbort = (): void => stop("was interrupted");
  const timer = setTimeout(() => stop(`did not finish within ${timeoutMs / 1000} s`), timeoutMs);
  signal?.addEventListener("abort", onAbort, { once: true });
  try {
    const { exitCode, stdout, stderr, shortMessage } = await Promise.race([child, stopped.promise]);
    if (exitCode !== undefined && (exitCode === 0 || allowedCodes.includes(exitCode)))
      return { stdout, exitCode };
    throw new ProgramError(stderr.split("\n", 3).join("; ") || (shortMessage ?? program), exitCode);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", onAbort);
  }
}
