import { KubernetesError } from "../../errors.ts";
import type { Context } from "../context.ts";
import { pollOn } from "../host/timeouts.ts";

const TIMEOUT_MS = 60_000;

/** A temporary etcd process with a single task. */
export interface EtcdRun {
  readonly args: readonly string[];
  /** The log file. An existing one is overwritten. */
  readonly logPath: string;
  /** Matches the log message that shows the task is complete. */
  readonly donePattern: RegExp;
  /** What the process loads, for error messages: "the other members' data". */
  readonly what: string;
}

/** Runs etcd directly on the host until its log shows that the task is complete. */
export async function runEtcdUntil(
  { host }: Context,
  { args, logPath, donePattern, what }: EtcdRun,
  signal: AbortSignal,
): Promise<void> {
  await host.remove(logPath);
  const stop = new AbortController();
  const until = AbortSignal.any([signal, stop.signal]);
  const process = host.run({ file: "etcd", args, timeoutMs: TIMEOUT_MS, logPath }, until);
  const exited = process.then(
    ({ exitCode }) => {
      throw new KubernetesError(`etcd exited (${exitCode}) before it had loaded ${what}: see ${logPath}`);
    },
    (error: unknown) => {
      if (!stop.signal.aborted) throw error;
    },
  );
  const isReached = pollOn(host, async () => donePattern.test((await host.readFile(logPath)) ?? ""), {
    what: `${what} in etcd (see ${logPath})`,
    timeoutMs: TIMEOUT_MS,
    signal: until,
  });
  try {
    await Promise.race([isReached, exited]);
  } finally {
    stop.abort();
    await process.catch(() => undefined);
  }
  signal.throwIfAborted();
}
