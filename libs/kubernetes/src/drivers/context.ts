import type { Clock, Logger, Rng } from "@cluster-os/std";
import { KubernetesError } from "../errors.ts";
import { PATHS } from "../settings.ts";
import type { Balancer } from "./balancer/balancer.ts";
import type { Host } from "./host/host.ts";
import { lastError } from "./host/programs.ts";

/** What every act of the kubeadm driver works with. */
export interface Context {
  readonly host: Host;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** The interface that leads to other nodes: what leaves there keeps its own address. */
  readonly meshInterface: string;
  readonly balancer: Balancer;
  /** How long certificates live that are made for servers, in milliseconds. */
  readonly certificateLifeMs: () => number;
  /** Whether a unit of systemd runs. Asking often costs next to nothing. */
  readonly isActive: (unit: string, signal: AbortSignal) => Promise<boolean>;
  /** Container runtime and images; once they are there, asking again costs nothing. */
  readonly prepare: (signal: AbortSignal) => Promise<void>;
}

/** Runs a program whose failure is fine: there was nothing to do. */
export async function attempt(
  { host }: Context,
  file: string,
  args: readonly string[],
  signal: AbortSignal,
  timeoutMs = 30_000,
): Promise<boolean> {
  return (await host.run({ file, args, timeoutMs }, signal)).exitCode === 0;
}

/** Runs works side by side. When one fails the others are told to stop, and its error is the one that is thrown. */
export async function together(
  signal: AbortSignal,
  ...works: readonly ((signal: AbortSignal) => Promise<void>)[]
): Promise<void> {
  const failure = new AbortController();
  const both = AbortSignal.any([signal, failure.signal]);
  await Promise.all(
    works.map((work) =>
      work(both).catch((error: unknown) => {
        failure.abort(error);
      }),
    ),
  );
  failure.signal.throwIfAborted();
}

/** Runs kubeadm for an act; what it says goes to the act's log, which an error names. */
export async function kubeadm(
  { host, clock, logger }: Context,
  act: string,
  args: readonly string[],
  signal: AbortSignal,
  timeoutMs = 180_000,
): Promise<void> {
  const logPath = `${PATHS.logs}/kubeadm-${act}.log`;
  const begun = clock.now();
  const { exitCode } = await host.run(
    { file: "kubeadm", args: [...args, "--v=1"], timeoutMs, logPath },
    signal,
  );
  logger.debug("kubeadm exited", { act, exitCode, ms: Math.round(clock.now() - begun) });
  if (exitCode === 0) return;
  const how = exitCode === undefined ? `was stopped after ${timeoutMs / 1000} s` : `failed (${exitCode})`;
  const said = lastError((await host.readFile(logPath)) ?? "");
  throw new KubernetesError(`kubeadm ${how} at ${act}: ${said} (full log: ${logPath})`);
}
