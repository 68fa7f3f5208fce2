import type { SlurmClusterSpec, SlurmLease } from "@cluster-os/api";
import type { FencerStatus } from "@cluster-os/fencer";
import type { UnitState } from "@cluster-os/host";
import type { Nomination } from "@cluster-os/replication";
import { signerOf } from "@cluster-os/slurm";
import { planConfig, type ConfigAction, type ConfigObserved } from "./configuration.ts";
import { planDatabase, type DatabaseAction, type DatabaseObserved } from "./database.ts";
import { secretDigest } from "./keys.ts";
import { planMail, type MailAction } from "./mail.ts";
import { isUp as isUnitUp } from "./unit-state.ts";
import { nominationOf, replicaRoleIn, type ReplicaRole, type StateObserved } from "./state.ts";
import type { DesiredController } from "./desired.ts";

/** The observed state of SLURM's controller on this node. */
export interface ControllerObserved extends ConfigObserved {
  readonly unit: UnitState;
  /** The fencer's status; undefined if it does not respond. */
  readonly fencer?: FencerStatus | undefined;
  /** The authentication method of the installed configuration. */
  readonly signer?: SlurmClusterSpec["auth"] | undefined;
  /** The digest of the REST API's token key that slurmctld has loaded; undefined if there is none yet. */
  readonly tokenKeyDigest?: string | undefined;
  /** slurmrestd, and the mesh address that it is configured to listen on. */
  readonly rest?: { readonly unit: UnitState; readonly address?: string | undefined };
  /** slurmdbd. */
  readonly database?: DatabaseObserved;
  /** The settings of the mail relay, which may contain a password. */
  readonly mail?: string | undefined;
  /** The local replica of slurmctld's state. */
  readonly state: StateObserved;
}

export type ControllerAction =
  | ConfigAction
  | DatabaseAction
  | MailAction
  /** Start restoring the newest saved state on this node. */
  | { readonly kind: "take-over"; readonly nomination: Nomination }
  /** Install the REST API's token key, and reload slurmctld if it runs. */
  | { readonly kind: "use-token-key"; readonly key: Uint8Array }
  | { readonly kind: "start-controller" }
  /** Restart slurmrestd on this mesh address. */
  | { readonly kind: "start-rest"; readonly address: string }
  | { readonly kind: "stop-rest" }
  /** slurmctld saves its state before it exits. */
  | { readonly kind: "stop-controller"; readonly why: StopReason }
  /** Wait until the saved state is on the disks of a majority. */
  | { readonly kind: "save-state" }
  /** slurmctld has exited, so the next leader need not wait for its deadline. */
  | { readonly kind: "release-state" }
  /** Everything is saved, and the deadline is no longer extended: another node may be elected. */
  | { readonly kind: "give-lease-back" };

type StopReason =
  | "not the Lease holder"
  | "controller epoch changed"
  | "another replica is the leader"
  | "local replica lost"
  | "Lease release requested"
  /** This is the only setting that slurmctld cannot reload. */
  | "signer changed";

/** Plans the changes to the controller. fencing.ts decides its deadline. */
export function planController(
  observed: ControllerObserved,
  desired: DesiredController | undefined,
): readonly ControllerAction[] {
  const isUp = isUnitUp(observed.unit);
  if (!desired) return planLeaving(observed);
  const { config, lease } = desired;
  const replicaRole = replicaRoleIn(lease.epoch, observed.state);
  if (lease.isReleaseWanted) return planRelease(observed, lease, replicaRole);
  const why = isUp ? whyStop(observed, desired, replicaRole) : undefined;
  if (why !== undefined) return [{ kind: "stop-controller", why }];
  const configuration = planConfig(observed, config, replicaRole);
  // slurmctld cannot start without a configuration. The status shows why it was rejected.
  const canStart = configuration.length > 0 || observed.configHash !== undefined;
  const isDown = !isUp && observed.unit !== "deactivating";
  return [
    ...planTakeOver(observed, lease, replicaRole),
    // slurmctld rejects a configuration that refers to a missing key.
    ...(tokenKeyDigest(desired.tokenKey) === observed.tokenKeyDigest
      ? []
      : [{ kind: "use-token-key", key: desired.tokenKey } as const]),
    ...planDatabase(observed.database, desired.database),
    ...planMail(observed.mail, desired.mail),
    ...configuration,
    ...(isDown && canStart && replicaRole === "leads" ? [{ kind: "start-controller" } as const] : []),
    ...planRest(observed, desired),
  ];
}

/**
 * Stops the controller when this node does not hold the Lease. While a majority still follows this node, the state that slurmctld
 * saves on exit is replicated for the next controller. systemd stops slurmrestd and slurmdbd together with slurmctld.
 */
function planLeaving({ unit, state, database }: ControllerObserved): readonly ControllerAction[] {
  if (isUnitUp(unit)) return [{ kind: "stop-controller", why: "not the Lease holder" }];
  // slurmdbd was started for a slurmctld that never ran.
  if (unit !== "deactivating" && database && isUnitUp(database.unit)) return [{ kind: "stop-database" }];
  const hasMajority = state.kind === "open" && state.status.heldUntil !== undefined;
  return hasMajority && unit !== "deactivating" ? [{ kind: "save-state" }, { kind: "release-state" }] : [];
}

/** Identifies a token key without revealing it. */
export function tokenKeyDigest(key: Uint8Array): string {
  return secretDigest("slurm-token-key", key);
}

/** slurmrestd runs only beside a running slurmctld. */
function planRest(
  { unit, fencer, rest }: ControllerObserved,
  { restAddress }: DesiredController,
): readonly ControllerAction[] {
  if (rest === undefined) return [];
  const isUp = isUnitUp(rest.unit);
  if (restAddress === undefined) return isUp ? [{ kind: "stop-rest" }] : [];
  const isServing = unit === "active" && fencer !== undefined && fencer.state !== "waiting";
  if (!isServing || (isUp && rest.address === restAddress)) return [];
  return [{ kind: "start-rest", address: restAddress }];
}

function whyStop(
  { fencer, signer }: ControllerObserved,
  { lease, config }: DesiredController,
  replicaRole: ReplicaRole,
): StopReason | undefined {
  if (replicaRole === "outvoted") return "another replica is the leader";
  if (signer !== undefined && signer !== signerOf(config.files)) return "signer changed";
  if (!fencer || fencer.state === "waiting") return undefined;
  if (fencer.epoch !== lease.epoch) return "controller epoch changed";
  // slurmctld ran in this epoch, but the local replica was lost. The other replicas have all acknowledged changes.
  return replicaRole === "follows" ? "local replica lost" : undefined;
}

/**
 * A takeover replaces slurmctld's directory, so it must not happen while slurmctld runs. If this node has led the epoch already, no
 * file changes, and slurmctld may keep running.
 */
function planTakeOver(
  { unit, fencer, state }: ControllerObserved,
  lease: SlurmLease,
  replicaRole: ReplicaRole,
): readonly ControllerAction[] {
  const isQuiet = unit === "inactive" || unit === "failed" || (isUnitUp(unit) && fencer?.state === "waiting");
  const isReleased = state.kind === "open" && state.status.isReleased === true;
  const isDue = replicaRole === "led" || isReleased || (replicaRole === "follows" && isQuiet);
  if (!isDue) return [];
  return [{ kind: "take-over", nomination: nominationOf(lease) }];
}

function planRelease(
  { unit }: ControllerObserved,
  lease: SlurmLease,
  replicaRole: ReplicaRole,
): readonly ControllerAction[] {
  if (isUnitUp(unit)) return [{ kind: "stop-controller", why: "Lease release requested" }];
  if (unit === "deactivating") return [];
  switch (replicaRole) {
    case "leads":
      return [{ kind: "save-state" }, { kind: "release-state" }, { kind: "give-lease-back" }];
    case "led":
      return [{ kind: "take-over", nomination: nominationOf(lease) }];
    case "follows":
    case "outvoted":
      // Nothing ran here in this epoch, or no replica would accept its state.
      return [{ kind: "give-lease-back" }];
    case "closed":
    case "takes-over":
      return [];
    default:
      return replicaRole satisfies never;
  }
}
