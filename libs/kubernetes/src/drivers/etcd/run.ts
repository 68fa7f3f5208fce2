import { waitFor } from "@cluster-os/std/drivers";
import { KubernetesError } from "../../errors.ts";
import type { Context } from "../context.ts";

const TIMEOUT_MS = 60_000;

/** An etcd that runs for one purpose only. */
export interface EtcdRun {
  readonly args: readonly string[];
  /** Where its log goes; an earlier one is overwritten. */
  readonly logPath: string;
  /** What its log says once the purpose is reached. */
  readonly said: RegExp;
  /** The purpose, for people: "the others' data". */
  readonly what: string;
}

/** Runs etcd on this machine, outside of any pod, until its log says that it has what it is run for. */
export async function runEtcdUntil(
  { host }: Context,
  { args, logPath, said, what }: EtcdRun,
  signal: AbortSignal,
): Promise<void> {
  await host.remove(logPath);
  const enough = new AbortController();
  const until = AbortSignal.any([signal, enough.signal]);
  const process = host.run({ file: "etcd", args, timeoutMs: TIMEOUT_MS, logPath }, until);
  const ended = process.then(
    ({ exitCode }) => {
      throw new KubernetesError(`etcd exited (${exitCode}) before it had loaded ${what}: see ${logPath}`);
    },
    (error: unknown) => {
      if (!enough.signal.aborted) throw error;
    },
  );
  const isReached = waitFor(async () => said.test((await host.readFile(logPath)) ?? ""), {
    what: `${what} in etcd (see ${logPath})`,
    timeoutMs: TIMEOUT_MS * host.patience,
    signal: until,
  });
  try {
    await Promise.race([isReached, ended]);
  } finally {
    enough.abort();
    await process.catch(() => undefined);
  }
  signal.throwIfAborted();
}
