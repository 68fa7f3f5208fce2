import type { Clock, Logger, Rng } from "@cluster-os/std";
import { KubernetesError } from "../errors.ts";
import { PATHS } from "../settings.ts";
import type { Balancer } from "./balancer/balancer.ts";
import type { Host } from "./host/host.ts";
import { lastError } from "./host/programs.ts";
import { timeoutsOf } from "./host/timeouts.ts";

/** The dependencies of all driver operations. */
export interface Context {
  readonly host: Host;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** The interface to other nodes. Traffic that leaves through it is not masqueraded. */
  readonly meshInterface: string;
  readonly balancer: Balancer;
  /** Returns the lifetime of new server certificates, in milliseconds. */
  readonly certificateLifeMs: () => number;
  /** Returns whether a systemd unit is active. Cheap enough to call often. */
  readonly isActive: (unit: string, signal: AbortSignal) => Promise<boolean>;
  /** Starts the container runtime and imports the images. After a success, further calls return at once. */
  readonly prepare: (signal: AbortSignal) => Promise<void>;
}

/** Runs a command that is allowed to fail, and returns whether it succeeded. */
export async function attempt(
  { host }: Context,
  file: string,
  args: readonly string[],
  signal: AbortSignal,
  timeoutMs = 30_000,
): Promise<boolean> {
  return (await host.run({ file, args, timeoutMs }, signal)).exitCode === 0;
}

/** Runs tasks concurrently. The first failure aborts the others and is rethrown. */
export async function runConcurrently(
  signal: AbortSignal,
  ...tasks: readonly ((signal: AbortSignal) => Promise<void>)[]
): Promise<void> {
  const failure = new AbortController();
  const both = AbortSignal.any([signal, failure.signal]);
  await Promise.all(
    tasks.map((task) =>
      task(both).catch((error: unknown) => {
        failure.abort(error);
      }),
    ),
  );
  failure.signal.throwIfAborted();
}

/** Runs kubeadm and appends its output to the operation's log file. An error names that file. */
export async function kubeadm(
  { host, clock, logger }: Context,
  operation: string,
  args: readonly string[],
  signal: AbortSignal,
  timeoutMs = 180_000,
): Promise<void> {
  const logPath = `${PATHS.logs}/kubeadm-${operation}.log`;
  const startedAt = clock.now();
  const { exitCode } = await host.run(
    { file: "kubeadm", args: [...args, "--v=1"], timeoutMs, logPath },
    signal,
  );
  logger.debug("kubeadm exited", { act: operation, exitCode, ms: Math.round(clock.now() - startedAt) });
  if (exitCode === 0) return;
  const how =
    exitCode === undefined
      ? `was stopped after ${timeoutsOf(host).ms(timeoutMs) / 1000} s`
      : `failed (${exitCode})`;
  const errorLine = lastError((await host.readFile(logPath)) ?? "");
  throw new KubernetesError(`kubeadm ${how} at ${operation}: ${errorLine} (full log: ${logPath})`);
}
