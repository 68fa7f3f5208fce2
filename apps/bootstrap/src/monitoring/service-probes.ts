/** An operator reports what it last heard, so the servers test a service before they call it ready. */
import { existsSync } from "node:fs";
import { get } from "node:https";
import { findCondition, JUPYTER_PACKAGE_PATH, type Condition } from "@cluster-os/api";
import { runProgram } from "@cluster-os/host";
import { describeError, type Timeouts } from "@cluster-os/std";
import { z } from "zod";
import type { ModuleContext } from "../module.ts";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import type { View } from "../view.ts";
import { NOT_RESPONDING, type Services } from "./overview.ts";
import { encodeReport, requestReport } from "./peer-reports.ts";

export const SLURM_PROBE_TOPIC = "slurm-probe";
const TIMEOUT_MS = 10_000;

type Reported = { readonly conditions?: readonly Condition[] | undefined } | undefined;

/** Each throws if its service does not respond. */
export interface Probes {
  slurm(controller: string | undefined, signal: AbortSignal): Promise<unknown>;
  hub(signal: AbortSignal): Promise<unknown>;
}

export class ServiceProbes {
  readonly #probes: Probes;
  #hasSlurmFailed = false;

  constructor(probes: Probes) {
    this.#probes = probes;
  }

  /** Withdraws Ready from the services that do not respond. */
  async confirm({ storage, slurm, hub }: Services, signal: AbortSignal): Promise<Services> {
    const [slurmError, hubError] = await Promise.all([
      errorOf(slurm, () => this.#probes.slurm(slurm?.activeController?.node, signal)),
      errorOf(hub, () => this.#probes.hub(signal)),
    ]);
    // The figures were read before the probe, so they may be those of the previous slurmctld.
    const isReturning = this.#hasSlurmFailed && isReady(slurm);
    this.#hasSlurmFailed = slurmError !== undefined;
    const returning = isReturning ? "slurmctld has just returned" : undefined;
    return {
      storage,
      slurm: unresponsive(slurm, slurmError ? `slurmctld does not respond: ${slurmError}` : returning),
      hub: unresponsive(hub, hubError && `its page does not load on the server: ${hubError}`),
    };
  }
}

function isReady(status: Reported): boolean {
  return findCondition(status?.conditions, "Ready")?.status === "True";
}

async function errorOf(status: Reported, probe: () => Promise<unknown>): Promise<string | undefined> {
  return isReady(status) ? probe().then(() => undefined, describeError) : undefined;
}

function unresponsive<T extends Reported>(status: T, message: string | undefined): T {
  if (!status || message === undefined) return status;
  const conditions = status.conditions?.map((one) =>
    one.type === "Ready" ? { ...one, status: "False", reason: NOT_RESPONDING, message } : one,
  );
  return { ...status, conditions };
}

/** The controller's node tests SLURM, because a server need not be part of it. A server without a front door cannot test the hub. */
export function liveProbes({ view, peers, timeouts }: ModuleContext): Probes {
  return {
    slurm: async (name, signal) => {
      const node = view.members().find(({ member }) => member.name === name && member.status !== "failed");
      if (!node) throw new Error(`its node ${name} is down`);
      const limited = timeouts.signal(TIMEOUT_MS, signal);
      return requestReport(peers, node, { topic: SLURM_PROBE_TOPIC, shape: z.unknown(), signal: limited });
    },
    hub: async (signal) => existsSync(JUPYTER_PACKAGE_PATH) && probeHub(timeouts.signal(TIMEOUT_MS, signal)),
  };
}

/** Unlike `scontrol ping`, sinfo needs slurmctld's locks. */
export function slurmProbeHandler(view: Pick<View, "isServer">, timeouts: Timeouts): PeerHandler {
  return async (from, _, signal) => {
    if (!view.isServer(from)) throw new PeerApiError(403, "only a server can test slurmctld");
    const options = { signal, timeoutMs: timeouts.ms(TIMEOUT_MS - 2000) };
    await runProgram("sinfo", ["--noheader", "--format=%a"], options).catch((error: unknown) => {
      throw new PeerApiError(503, describeError(error));
    });
    return encodeReport(true);
  };
}

/** The certificate is not checked: it need not name this address, and the request has no secret. */
function probeHub(signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { signal, agent: false, rejectUnauthorized: false };
    get("https://127.0.0.1/hub/health", options, (response) => {
      const { statusCode = 500 } = response.on("error", reject).resume();
      if (statusCode < 500) resolve();
      else reject(new Error(`the front door returns status ${statusCode}`));
    }).on("error", reject);
  });
}
