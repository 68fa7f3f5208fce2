import type { Credentials as TlsCredentials } from "@cluster-os/replication/drivers";
import { describeError, type Logger } from "@cluster-os/std";
import { judgeSlurm } from "../../report/conditions.ts";
import type { NodeRole, RoleContext, RoleLoop } from "../role.ts";
import type { CheckedHost } from "./checks/host.ts";
import { lostFilesLoop } from "./checks/lost-files.ts";
import { NodeChecks } from "./checks/node-checks.ts";
import type { SlurmKube } from "./controller-role.ts";
import { SlurmRole, type SlurmMachine } from "./role.ts";
import type { SlurmState } from "./state.ts";

export interface SlurmParts {
  readonly machine: SlurmMachine;
  /** Without it, the node has no health check and ignores `spec.mpiNetwork`. */
  readonly host?: CheckedHost;
  /** Opens this node's replica of the controller's state. */
  readonly openState: (surroundings: StateSurroundings) => SlurmState;
}

export interface StateSurroundings {
  /** Undefined while there are none. */
  readonly credentials: () => TlsCredentials | undefined;
  /** The mesh address of a node; undefined if it is not a member. */
  readonly meshAddressOf: (name: string) => string | undefined;
  readonly logger: Logger;
}

export interface SlurmRoleParts extends SlurmParts, Omit<StateSurroundings, "logger"> {
  /** Runs `act` with SLURM's objects in the API. */
  readonly useKube: (act: (kube: SlurmKube) => Promise<void>) => Promise<void>;
  /** The roles that slurmd waits for. */
  readonly waitingFor: () => readonly string[];
  /** Milliseconds between rounds, normally and while this node takes over the controller. */
  readonly pace: { readonly slurmMs: number; readonly takeOverMs: number };
}

/** systemd waits ten seconds for the end of this process. */
const BRIDGE_MS = 4000;

/**
 * SLURM on this node, in five loops: apply the desired state, extend the controller's deadline by its Lease, extend it by
 * a majority of the replicas, keep this node's replica, and observe.
 */
export function openSlurmRole(context: RoleContext, parts: SlurmRoleParts): NodeRole {
  const { self, patience, clock, logger } = context;
  const { machine, credentials, meshAddressOf, useKube, waitingFor, pace } = parts;
  const state = parts.openState({ credentials, meshAddressOf, logger });
  const role = new SlurmRole({ machine, state, self, waitingFor, patience, clock, logger });
  const seen = async () => {
    let objects: ReturnType<SlurmKube["seen"]>;
    await useKube(async (kube) => void (objects = kube.seen()));
    return objects;
  };
  const checks = parts.host && new NodeChecks({ host: parts.host, self, seen, report: () => role.report() });
  const often = (name: string, round: RoleLoop["round"]): RoleLoop => ({
    name,
    everyMs: pace.slurmMs,
    round,
  });
  const hurried = (name: string, round: (signal: AbortSignal) => Promise<void>): RoleLoop =>
    often(name, async (signal) => {
      await round(signal);
      return role.isTakingOver ? Math.min(pace.slurmMs, pace.takeOverMs) : undefined;
    });
  return {
    name: "slurm",
    loops: () => [
      hurried("slurm", (signal) => useKube((kube) => role.round(kube, signal))),
      hurried("slurm controller", (signal) => useKube((kube) => role.vouch(kube, signal))),
      often("slurm majority", (signal) => role.goOn(signal)),
      often("slurm state", (signal) => useKube((kube) => role.keepState(kube, signal))),
      often("slurm report", (signal) => role.look(signal)),
      ...(checks?.loops() ?? []),
      ...(parts.host ? [lostFilesLoop({ host: parts.host, self, logger })] : []),
    ],
    status: () => {
      const slurm = role.report();
      return slurm && { slurm: { ...slurm, ...checks?.status() } };
    },
    conditions: () => {
      const registered = judgeSlurm(role.report());
      return registered && [registered];
    },
    stop: async () => {
      await using _state = state;
      // Without API access, no deadline was ever extended.
      if (!credentials()) return;
      try {
        await useKube((kube) => role.bridge(kube, AbortSignal.timeout(BRIDGE_MS)));
      } catch (error) {
        logger.warn("cannot extend slurmctld's lease; slurmctld may stop before node-agent has restarted", {
          error: describeError(error),
        });
      }
    },
  };
}
