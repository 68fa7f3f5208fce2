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
  /** Generates tokens and keys. Outside tests, it must be the kernel's random source. */
  readonly rng: Rng;
  readonly logger: Logger;
  /** The mesh's interface, `cos0`. */
  readonly meshInterface: string;
  /** Returns the lifetime of new server certificates, in milliseconds. Default: one year. */
  readonly certificateLifeMs?: () => number;
}

/** Limits a reset, so that it can be retried even if something on the host hangs. */
export const RESET_TIMEOUT_MS = 120_000;

/** Creates a driver's context. A successful `prepare` is cached, because every operation calls it. */
export function createContext(
  options: DistributionOptions,
  prepareHost: (context: Pick<Context, "host">, signal: AbortSignal) => Promise<void>,
): Context {
  let prepared: Promise<void> | undefined;
  const prepare = (signal: AbortSignal): Promise<void> => {
    prepared ??= prepareHost(options, signal).catch((error: unknown) => {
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
