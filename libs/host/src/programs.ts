import { execa } from "execa";

export interface ProgramOptions {
  /** Kills the program after this time. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Standard input. Pass secrets here, never as arguments. */
  readonly input?: string | Uint8Array | undefined;
  /** Added to this process's environment and to `LC_ALL=C`. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Called when the process has exited, which can be long after the timeout. */
  readonly onExit?: (() => void) | undefined;
}

export interface ProgramResult {
  readonly exitCode: number;
  /** Both outputs lack their final newline. */
  readonly stdout: string;
  readonly stderr: string;
}

const LONGEST_DETAIL = 400;

/**
 * Runs a program and returns its result, whatever its exit code. Rejects if it cannot start or a signal kills it. At the timeout
 * or on abort it is killed and the call rejects at once, because a process that waits for a dead mount may never exit.
 */
export async function tryProgram(
  file: string,
  args: readonly string[],
  { timeoutMs, signal, input, env, onExit }: ProgramOptions = {},
): Promise<ProgramResult> {
  signal?.throwIfAborted();
  const child = execa(file, args, {
    reject: false,
    env: { LC_ALL: "C", ...env },
    ...(input === undefined ? { stdin: "ignore" } : { input }),
  });
  if (onExit) void child.then(onExit, onExit);
  const abandoned = Promise.withResolvers<never>();
  const abandon = (reason: unknown): void => {
    abandoned.reject(reason);
    child.kill("SIGKILL");
  };
  const onAbort = (): void => abandon(signal?.reason);
  const onTimeout = (ms: number): void => abandon(new Error(`${file} did not finish within ${ms / 1000} s`));
  const timer = timeoutMs === undefined ? undefined : setTimeout(onTimeout, timeoutMs, timeoutMs);
  signal?.addEventListener("abort", onAbort);
  try {
    const result = await Promise.race([child, abandoned.promise]);
    const { exitCode, stdout, stderr } = result;
    if (exitCode !== undefined && !result.isMaxBuffer) return { exitCode, stdout, stderr };
    throw new Error(`${file} failed: ${result.signal ?? result.originalMessage ?? result.shortMessage}`);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", onAbort);
  }
}

/** Like {@link tryProgram}, but returns standard output, and rejects with the end of standard error unless the exit code is 0. */
export async function runProgram(
  file: string,
  args: readonly string[],
  options?: ProgramOptions,
): Promise<string> {
  const { exitCode, stdout, stderr } = await tryProgram(file, args, options);
  if (exitCode === 0) return stdout;
  throw new Error(`${file} failed: ${stderr.trim().slice(-LONGEST_DETAIL) || `exit code ${exitCode}`}`);
}
