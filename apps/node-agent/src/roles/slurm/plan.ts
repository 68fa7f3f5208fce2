import { isSameRuleset, planRedirect, type Ruleset } from "@cluster-os/firewall";
import { SLURM_CONTROLLER_PORT } from "@cluster-os/api";
import type { UnitState } from "@cluster-os/host";
import { slurmdEnvironment, withSlurmNames } from "./files.ts";
import { planJwks, type JwksAction, type JwksObserved } from "./jwks.ts";
import { planKeys, type KeyAction, type KeyFiles } from "./keys.ts";
import { isSameLimits, jobLimits, type JobLimits } from "./limits.ts";
import type { Registration } from "./registration.ts";
import { kubeletReservation } from "./reservation.ts";
import type { DesiredSlurm } from "./desired.ts";
import { isUp } from "./unit-state.ts";

/** Debian's units that node-agent starts and stops, in the order in which they stop. */
export const SLURM_UNITS = ["slurmd.service", "munge.service", "sackd.service"] as const;
export type SlurmUnit = (typeof SLURM_UNITS)[number];

/** The observed state of SLURM on this node, apart from the controller. */
export interface SlurmObserved {
  /** munge's keys. */
  readonly keyFiles: KeyFiles;
  /** The keys of auth/slurm. */
  readonly jwks: JwksObserved;
  readonly hosts: string;
  /** The environment of slurmd's unit; undefined where there is none. */
  readonly environment?: string | undefined;
  /** The files that slurmd has received from slurmctld. */
  readonly cachedConfig?: Readonly<Record<string, string>>;
  readonly units: Readonly<Record<SlurmUnit, UnitState>>;
  /** The limits of slurmd's unit, which apply to all jobs together. */
  readonly limits: JobLimits;
  /** The jobs' share in the kubelet's configuration; see {@link kubeletReservation}. Undefined if none is configured. */
  readonly reservation?: string | undefined;
  /** The number of logical CPUs. */
  readonly cpuCount: number;
  /** Roles that have not prepared the node for jobs yet, such as accounts. slurmd does not start before they have. */
  readonly waitingFor?: readonly string[] | undefined;
  /** The rule that redirects connections to the current controller; undefined if there is none. */
  readonly redirect?: Ruleset | undefined;
  /** Why the rule cannot be read. The node participates in SLURM without it. */
  readonly redirectProblem?: string | undefined;
  /** What node-agent has stored for its next start; see registration.ts. */
  readonly registeredEpoch?: number | undefined;
  /** How slurmd must register again, if it must. registration.ts decides that. */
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
  /** In order of execution. Each depends on those before it. */
  readonly actions: readonly SlurmAction[];
  readonly problems: readonly string[];
}

/** Plans the changes to SLURM on this node. Without a desired state, SLURM is stopped. */
export function planSlurm(
  observed: SlurmObserved,
  desired: DesiredSlurm | undefined,
  wallTimeMs: number,
): SlurmPlan {
  if (!desired) return { actions: stopAll(observed), problems: [] };
  const { units, hosts, redirectProblem, waitingFor = [] } = observed;
  const signer = planSigner(observed, desired, wallTimeMs);
  const isBlocked = waitingFor.length > 0 && !isUp(units["slurmd.service"]);
  const awaited = waitingFor.map((role) => (role === "slurm" ? "placeholder pod" : role));
  const problems = isBlocked ? [`slurmd waits for the node's ${awaited.join(" and ")} to be set up`] : [];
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
      ...(isBlocked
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
 * Plans the authentication daemon's actions, before and after slurmd's start. The other method's daemon may be left from a deleted
 * SlurmCluster.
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

/** The limits are set before slurmd starts. A change also applies to running jobs. */
function planLimits({ limits, cpuCount }: SlurmObserved, { settings }: DesiredSlurm): readonly SlurmAction[] {
  const desired = jobLimits(settings, cpuCount);
  return isSameLimits(limits, desired) ? [] : [{ kind: "limit-jobs", limits: desired }];
}

/** This comes last, so that a fault of the kubelet does not block SLURM. */
function planReservation(
  { reservation, cpuCount, waitingFor }: SlurmObserved,
  { settings, isPooled }: DesiredSlurm,
): readonly SlurmAction[] {
  // A kubelet that restarts with a fixed share beside the placeholder pod would reject pods that fit.
  if (!settings.pool && waitingFor?.includes("slurm")) return [];
  const text = kubeletReservation(settings, cpuCount, isPooled);
  return text === reservation ? [] : [{ kind: "reserve", text }];
}

/**
 * slurmd can start once the controller's name resolves, and follows a failover automatically. It reports the node's resources only
 * at its start. A restart does not affect running jobs.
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
 * A command that started during a failover retries the old address for half a minute. The redirect sends its next attempt to the
 * new controller. During an election, the rule and the name stay unchanged.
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

/** The log fields of an action. They never include a key. */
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
