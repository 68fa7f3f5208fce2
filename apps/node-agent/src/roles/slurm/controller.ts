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
import { nominationOf, standingIn, type Standing, type StateObserved } from "./state.ts";
import type { DesiredController } from "./desired.ts";

/** SLURM's controller on this machine, or the lack of it. */
export interface ControllerObserved extends ConfigObserved {
  readonly unit: UnitState;
  /** What the fencer says; undefined where it does not answer. */
  readonly fencer?: FencerStatus | undefined;
  /** What signs by that configuration. */
  readonly signer?: SlurmClusterSpec["auth"] | undefined;
  /** Digest of the key of the REST API's tokens that slurmctld has; undefined where there is none yet. */
  readonly tokenKeyDigest?: string | undefined;
  /** slurmrestd, and the mesh address that it was last told to listen on. */
  readonly rest?: { readonly unit: UnitState; readonly address?: string | undefined };
  /** slurmdbd. */
  readonly database?: DatabaseObserved;
  /** The settings of the mail relay, which may contain a password. */
  readonly mail?: string | undefined;
  /** The copy here of what slurmctld saves. */
  readonly state: StateObserved;
}

export type ControllerAction =
  | ConfigAction
  | DatabaseAction
  | MailAction
  /** Begin to bring the newest saved state here. */
  | { readonly kind: "take-over"; readonly nomination: Nomination }
  /** Put the key of the REST API's tokens in place, and tell slurmctld if it runs. */
  | { readonly kind: "use-token-key"; readonly key: Uint8Array }
  | { readonly kind: "start-controller" }
  /** Begin slurmrestd anew, on this mesh address. */
  | { readonly kind: "start-rest"; readonly address: string }
  | { readonly kind: "stop-rest" }
  /** slurmctld saves everything before it ends. */
  | { readonly kind: "stop-controller"; readonly why: StopReason }
  /** Wait until what slurmctld saved is on a majority's disks. */
  | { readonly kind: "save-state" }
  /** slurmctld has ended: who leads next need not wait until its time is over. */
  | { readonly kind: "release-state" }
  /** Everything is saved, and the deadline is no longer extended: another node may be elected. */
  | { readonly kind: "give-lease-back" };

type StopReason =
  | "not the holder"
  | "another epoch"
  | "another leads"
  | "state not kept"
  | "release wanted"
  /** slurmctld takes over everything of a configuration while it runs but this. */
  | "another signer";

/** Plans the changes to the controller. fencing.ts decides its deadline. */
export function planController(
  observed: ControllerObserved,
  desired: DesiredController | undefined,
): readonly ControllerAction[] {
  const isUp = isUnitUp(observed.unit);
  if (!desired) return planLeaving(observed);
  const { config, lease } = desired;
  const standing = standingIn(lease.epoch, observed.state);
  if (lease.isReleaseWanted) return planRelease(observed, lease, standing);
  const why = isUp ? whyStop(observed, desired, standing) : undefined;
  if (why !== undefined) return [{ kind: "stop-controller", why }];
  const configuration = planConfig(observed, config, standing);
  // Without any configuration there is nothing to start; the refusal says why.
  const canStart = configuration.length > 0 || observed.configHash !== undefined;
  const isDown = !isUp && observed.unit !== "deactivating";
  return [
    ...planTakeOver(observed, lease, standing),
    // A configuration that speaks of the key is refused without it.
    ...(tokenKeyDigest(desired.tokenKey) === observed.tokenKeyDigest
      ? []
      : [{ kind: "use-token-key", key: desired.tokenKey } as const]),
    ...planDatabase(observed.database, desired.database),
    ...planMail(observed.mail, desired.mail),
    ...configuration,
    ...(isDown && canStart && standing === "leads" ? [{ kind: "start-controller" } as const] : []),
    ...planRest(observed, desired),
  ];
}

/**
 * The Lease is another machine's, or nobody's. As long as a majority holds to this one, what slurmctld saves at its end is kept, and is
 * what the next one begins with. slurmrestd and slurmdbd go with slurmctld: their units are bound to that.
 */
function planLeaving({ unit, state, database }: ControllerObserved): readonly ControllerAction[] {
  if (isUnitUp(unit)) return [{ kind: "stop-controller", why: "not the holder" }];
  // Begun for a slurmctld that never was.
  if (unit !== "deactivating" && database && isUnitUp(database.unit)) return [{ kind: "stop-database" }];
  const isHeldTo = state.kind === "open" && state.status.heldUntil !== undefined;
  return isHeldTo && unit !== "deactivating" ? [{ kind: "save-state" }, { kind: "release-state" }] : [];
}

/** Of a key of tokens, by which it can be told whether slurmctld has it. */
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
  const isAnswered = unit === "active" && fencer !== undefined && fencer.state !== "waiting";
  if (!isAnswered || (isUp && rest.address === restAddress)) return [];
  return [{ kind: "start-rest", address: restAddress }];
}

function whyStop(
  { fencer, signer }: ControllerObserved,
  { lease, config }: DesiredController,
  standing: Standing,
): StopReason | undefined {
  if (standing === "outvoted") return "another leads";
  if (signer !== undefined && signer !== signerOf(config.files)) return "another signer";
  if (!fencer || fencer.state === "waiting") return undefined;
  if (fencer.epoch !== lease.epoch) return "another epoch";
  // It ran in this epoch, and the copy does not know: its store was lost. The others' is as new as anything acknowledged.
  return standing === "follows" ? "state not kept" : undefined;
}

/**
 * Whoever takes over replaces slurmctld's directory: never under one that runs. Where this machine led the epoch before, or still leads it
 * and had let go, no file is touched, and slurmctld may go on.
 */
function planTakeOver(
  { unit, fencer, state }: ControllerObserved,
  lease: SlurmLease,
  standing: Standing,
): readonly ControllerAction[] {
  const isQuiet = unit === "inactive" || unit === "failed" || (isUnitUp(unit) && fencer?.state === "waiting");
  const hasLetGo = state.kind === "open" && state.status.isReleased === true;
  const isDue = standing === "led" || hasLetGo || (standing === "follows" && isQuiet);
  if (!isDue) return [];
  return [{ kind: "take-over", nomination: nominationOf(lease) }];
}

function planRelease(
  { unit }: ControllerObserved,
  lease: SlurmLease,
  standing: Standing,
): readonly ControllerAction[] {
  if (isUnitUp(unit)) return [{ kind: "stop-controller", why: "release wanted" }];
  if (unit === "deactivating") return [];
  switch (standing) {
    case "leads":
      return [{ kind: "save-state" }, { kind: "release-state" }, { kind: "give-lease-back" }];
    case "led":
      return [{ kind: "take-over", nomination: nominationOf(lease) }];
    case "follows":
    case "outvoted":
      // Nothing ran here in this epoch, or nobody would keep it.
      return [{ kind: "give-lease-back" }];
    case "closed":
    case "takes-over":
      return [];
    default:
      return standing satisfies never;
  }
}
