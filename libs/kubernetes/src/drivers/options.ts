import type { Units } from "@cluster-os/host";
import type { Clock, Logger, Rng } from "@cluster-os/std";
import { CERTIFICATE_LIFE_MS } from "../plan/certificates.ts";
import { Balancer } from "./balancer/balancer.ts";
import type { Context } from "./context.ts";
import type { Host } from "./host/host.ts";

export interface DistributionOptions {
  readonly host: Host;
  /** Cached unit states. Without them, each query runs systemctl on `host`. */
  readonly units?: Pick<Units, "state">;
  readonly clock: Clock;
  /** Makes tokens and keys: has to be the kernel's outside of tests. */
  readonly rng: Rng;
  readonly logger: Logger;
  /** The mesh's interface, `cos0`. */
  readonly meshInterface: string;
  /** How long certificates live that are made for servers at this time, in milliseconds. Default: a year. */
  readonly certificateLifeMs?: () => number;
}

/** However much hangs on the machine, a reset comes to an end, and may be tried again. */
export const RESET_TIMEOUT_MS = 120_000;

/** What a driver's acts work with. `prepare` is kept once it got through: callers ask at every turn. */
export function makeContext(
  options: DistributionOptions,
  prepareMachine: (context: Pick<Context, "host">, signal: AbortSignal) => Promise<void>,
): Context {
  let prepared: Promise<void> | undefined;
  const prepare = (signal: AbortSignal): Promise<void> => {
    prepared ??= prepareMachine(options, signal).catch((error: unknown) => {
      prepared = undefined;
      throw error;
    });
    return prepared;
  };
  const { certificateLifeMs = () => CERTIFICATE_LIFE_MS } = options;
  const balancer = new Balancer(options.host);
  const { host, units } = options;
  const isActive: Context["isActive"] = async (unit, signal) => {
    if (units) return (await units.state(unit, signal)) === "active";
    const command = { file: "systemctl", args: ["is-active", "--quiet", unit], timeoutMs: 5000 };
    return (await host.run(command, signal)).exitCode === 0;
  };
  return { ...options, certificateLifeMs, balancer, isActive, prepare };
}
