import { isSameRuleset, planRedirect, type Ruleset } from "@cluster-os/firewall";
import { SLURM_CONTROLLER_PORT } from "@cluster-os/api";
import type { UnitState } from "@cluster-os/host";
import { slurmdEnvironment, withSlurmNames } from "./files.ts";
import { planJwks, type JwksAction, type JwksSeen } from "./jwks.ts";
import { planKeys, type KeyAction, type KeyFiles } from "./keys.ts";
import { isSameLimits, jobLimits, type JobLimits } from "./limits.ts";
import type { Registration } from "./registration.ts";
import { kubeletReservation } from "./reservation.ts";
import type { DesiredSlurm } from "./desired.ts";
import { isUp } from "./unit-state.ts";

/** Debian's units that node-agent starts and stops, in the order in which they stop. */
export const SLURM_UNITS = ["slurmd.service", "munge.service", "sackd.service"] as const;
export type SlurmUnit = (typeof SLURM_UNITS)[number];

/** This machine, as far as it takes part in SLURM as every other does. */
export interface SlurmObserved {
  /** munge's. */
  readonly keyFiles: KeyFiles;
  /** Those of auth/slurm. */
  readonly jwks: JwksSeen;
  readonly hosts: string;
  /** The environment of slurmd's unit; undefined where there is none. */
  readonly environment?: string | undefined;
  readonly units: Readonly<Record<SlurmUnit, UnitState>>;
  /** What slurmd's unit, and with it every job, is held to. */
  readonly limits: JobLimits;
  /** The jobs' share as the kubelet was told of it: see {@link kubeletReservation}. Undefined where it was told of none. */
  readonly reservation?: string | undefined;
  /** Logical processors of the machine. */
  readonly processors: number;
  /** Roles that have not prepared the node for jobs yet, such as accounts. slurmd does not start before they have. */
  readonly waitingFor?: readonly string[] | undefined;
  /** Where this machine's connections to a controller go instead of where they mean to; undefined where they are left alone. */
  readonly redirect?: Ruleset | undefined;
  /** Why that is not known: a machine without it is a part of SLURM all the same. */
  readonly redirectProblem?: string | undefined;
  /** What makes slurmd register anew, where it has to; registration.ts says when. */
  readonly registration?: Registration | undefined;
}

export type SlurmAction =
  | KeyAction
  | JwksAction
  | { readonly kind: "write-hosts"; readonly text: string }
  | { readonly kind: "write-environment"; readonly text: string }
  | { readonly kind: "limit-jobs"; readonly limits: JobLimits }
  | { readonly kind: "reserve"; readonly text: string }
  | { readonly kind: "release" }
  | { readonly kind: "write-redirect"; readonly ruleset: Ruleset }
  | { readonly kind: "remove-redirect" }
  | { readonly kind: "start-unit" | "restart-unit" | "reload-unit" | "stop-unit"; readonly unit: SlurmUnit };

export interface SlurmPlan {
  /** In the order in which to do them: each stands on those before it. */
  readonly actions: readonly SlurmAction[];
  readonly problems: readonly string[];
}

/** What to do on this machine so that it is what the API wants. Without a desired state, SLURM is stopped. */
export function planSlurm(
  observed: SlurmObserved,
  desired: DesiredSlurm | undefined,
  wallTimeMs: number,
): SlurmPlan {
  if (!desired) return { actions: stopAll(observed), problems: [] };
  const { units, hosts, redirectProblem, waitingFor = [] } = observed;
  const signer = planSigner(observed, desired, wallTimeMs);
  const isHeld = waitingFor.length > 0 && !isUp(units["slurmd.service"]);
  const problems = isHeld ? [`slurmd waits for the node's ${waitingFor.join(" and ")} to be set up`] : [];
  const names = withSlurmNames(hosts, desired.controllerAddress);
  const environment = slurmdEnvironment(desired.nodeName, desired.settings, desired.auth);
  const isNewEnvironment = environment !== observed.environment;
  return {
    actions: [
      ...signer.before,
      ...(names === hosts ? [] : [{ kind: "write-hosts", text: names } as const]),
      ...planRedirection(observed, desired),
      ...(isNewEnvironment ? [{ kind: "write-environment", text: environment } as const] : []),
      ...planLimits(observed, desired),
      ...(isHeld
        ? []
        : planSlurmd(
            units["slurmd.service"],
            names,
            isNewEnvironment ? "restart-unit" : observed.registration,
          )),
      ...signer.after,
      ...planReservation(observed, desired),
    ],
    problems: redirectProblem === undefined ? problems : [...problems, redirectProblem],
  };
}

/**
 * What signs SLURM's messages: before slurmd starts, and once it and slurmctld can be talked to. The other signer may be left from a
 * SlurmCluster that was deleted.
 */
function planSigner(
  { keyFiles, jwks, units }: SlurmObserved,
  { auth, keys }: DesiredSlurm,
  wallTimeMs: number,
): { readonly before: readonly SlurmAction[]; readonly after: readonly SlurmAction[] } {
  if (auth === "munge") {
    const actions = planKeys(keyFiles, keys, wallTimeMs);
    return { before: [...actions, ...planMunge(units, actions)], after: planStop(units, "sackd.service") };
  }
  const { write, load } = planJwks(jwks, keys, wallTimeMs);
  return {
    before: [...write, ...planStart(units, "sackd.service")],
    after: [...load, ...planStop(units, "munge.service")],
  };
}

/** munged reads its key when it starts. */
function planMunge(units: SlurmObserved["units"], keys: readonly KeyAction[]): readonly SlurmAction[] {
  const unit = "munge.service";
  return keys.some(({ kind }) => kind === "use-key")
    ? [{ kind: "restart-unit", unit }]
    : planStart(units, unit);
}

function planStart(units: SlurmObserved["units"], unit: SlurmUnit): readonly SlurmAction[] {
  return isUp(units[unit]) ? [] : [{ kind: "start-unit", unit }];
}

function planStop(units: SlurmObserved["units"], unit: SlurmUnit): readonly SlurmAction[] {
  return isUp(units[unit]) ? [{ kind: "stop-unit", unit }] : [];
}

/** Before slurmd starts; and those of jobs that run change while they run. */
function planLimits(
  { limits, processors }: SlurmObserved,
  { settings }: DesiredSlurm,
): readonly SlurmAction[] {
  const desired = jobLimits(settings, processors);
  return isSameLimits(limits, desired) ? [] : [{ kind: "limit-jobs", limits: desired }];
}

/** Last: whatever ails the kubelet, SLURM works. */
function planReservation(
  { reservation, processors }: SlurmObserved,
  { settings }: DesiredSlurm,
): readonly SlurmAction[] {
  const text = kubeletReservation(settings, processors);
  return text === reservation ? [] : [{ kind: "reserve", text }];
}

/**
 * slurmd needs a controller that has a name, and finds the next one by itself. What it says of its machine it says at its
 * start; the jobs' processes are not its own, and go on.
 */
function planSlurmd(
  state: UnitState,
  hosts: string,
  registration: Registration | undefined,
): readonly SlurmAction[] {
  const unit = "slurmd.service";
  if (!/ slurmctl /.test(hosts)) return [];
  if (!isUp(state)) return [{ kind: "start-unit", unit }];
  return registration ? [{ kind: registration, unit }] : [];
}

/**
 * A command that was begun while the controller moved keeps to the address it looked up, and tries that for half a minute. It gets
 * to the controller with its next try. While one is being chosen, the rule stays as it was, as the name does.
 */
function planRedirection(
  { redirect, redirectProblem }: SlurmObserved,
  { controllerAddress: to, meshNetwork: network }: DesiredSlurm,
): readonly SlurmAction[] {
  if (to === undefined || network === undefined || redirectProblem !== undefined) return [];
  const ruleset = planRedirect({ network, port: SLURM_CONTROLLER_PORT, to });
  return isSameRuleset(redirect, ruleset) ? [] : [{ kind: "write-redirect", ruleset }];
}

function stopAll({ units, redirect, reservation }: SlurmObserved): readonly SlurmAction[] {
  return [
    ...SLURM_UNITS.flatMap((unit) => planStop(units, unit)),
    ...(redirect ? [{ kind: "remove-redirect" } as const] : []),
    ...(reservation === undefined ? [] : [{ kind: "release" } as const]),
  ];
}

/** Whether the later actions are skipped if this one fails. Only the redirect is optional. */
export function blocksNext(failed: SlurmAction): boolean {
  return failed.kind !== "write-redirect";
}

/** An action for the log: what it is about, and never a key. */
export function describeAction(action: SlurmAction): Readonly<Record<string, string | number>> {
  switch (action.kind) {
    case "stage-key":
    case "use-key":
      return { action: action.kind, generation: action.key.generation };
    case "write-jwks":
    case "load-jwks":
      return { action: action.kind, generation: action.generation };
    case "start-unit":
    case "restart-unit":
    case "reload-unit":
    case "stop-unit":
      return { action: action.kind, unit: action.unit };
    case "limit-jobs":
      return { action: action.kind, ...action.limits };
    case "reserve":
    case "release":
    case "drop-staged-key":
    case "write-hosts":
    case "write-environment":
    case "write-redirect":
    case "remove-redirect":
      return { action: action.kind };
    default:
      return action satisfies never;
  }
}
