import {
  durationSeconds,
  setCondition,
  SLURM_CLUSTER_NAME,
  SlurmTokenSpecSchema,
  type ClusterUserObject,
  type SlurmClusterSpec,
  type SlurmTokenSpec,
  type SlurmTokenStatus,
} from "@cluster-os/api";
import type { TokenClaims } from "@cluster-os/slurm";
import { tokenUsers, type TokenUser } from "./users.ts";

/** The first UID of regular users. System users below it get no token, regardless of the spec. */
const FIRST_UID = 1000;
/** A token is renewed after this fraction of its lifetime. */
const RENEWED_AT = 2 / 3;
/** How many users the message for an unknown user lists. */
const NAMED_USERS = 8;

export interface TokenObserved {
  /** The SlurmToken's spec, not yet validated. */
  readonly spec: unknown;
  readonly generation: number;
  readonly before: SlurmTokenStatus | undefined;
  /** The SlurmCluster's spec, or undefined if it is missing or invalid. */
  readonly cluster: Pick<SlurmClusterSpec, "users" | "rest"> | undefined;
  readonly clusterUsers?: readonly ClusterUserObject[];
  /** The generation of the SlurmCluster's keys, or undefined if there are none. */
  readonly keyGeneration: number | undefined;
  /** The key generation that slurmctld verifies tokens with, or undefined while no running slurmctld reports one. */
  readonly loadedKeyGeneration: number | undefined;
  readonly nowMs: number;
  /** The API server's error message if the Secret could not be written. */
  readonly problem?: string;
}

export interface TokenPlan {
  /** The claims to write to the Secret. "nothing" empties the Secret, and undefined leaves it unchanged. */
  readonly claims: TokenClaims | "nothing" | undefined;
  readonly status: SlurmTokenStatus;
  /** Milliseconds until the token must be renewed. */
  readonly requeueAfterMs: number | undefined;
}

/** The reason and message of the Ready condition. */
interface ReadyReason {
  readonly reason: string;
  readonly message: string;
  /** It is unknown whether the user may have a token, so an existing one is left in place. */
  readonly isUnknown?: boolean;
}

/**
 * Retains the existing token if it matches the spec and is not due for renewal. Otherwise issues one, or reports why it cannot.
 */
export function planToken(observed: TokenObserved): TokenPlan {
  const { generation, keyGeneration, nowMs, problem } = observed;
  // Checked first, because a failed write means that the Secret does not have the planned contents.
  if (problem !== undefined) {
    const message = `cannot write the Secret of the same name: ${problem}. If that Secret is not managed by this SlurmToken, delete it or rename the SlurmToken`;
    return notIssued(observed, { reason: "SecretRefused", message, isUnknown: true });
  }
  const spec = SlurmTokenSpecSchema.safeParse(observed.spec ?? {});
  if (!spec.success) {
    const [issue] = spec.error.issues;
    const where = ["spec", ...(issue?.path ?? [])].join(".");
    return notIssued(observed, {
      reason: "SpecInvalid",
      message: `${where}: ${issue?.message ?? "invalid"}`,
    });
  }
  const denial = whyNot(observed, spec.data);
  if (denial) return notIssued(observed, denial);
  const lifetimeS = durationSeconds(spec.data.lifetime) ?? 0;
  const claims =
    reusableClaims(observed, spec.data.user, lifetimeS) ?? fresh(spec.data.user, lifetimeS, nowMs);
  const { user, issuedAt, expiresAt } = claims;
  return {
    claims,
    status: {
      user,
      issuedAt: isoOf(issuedAt),
      expiresAt: isoOf(expiresAt),
      ...(keyGeneration !== undefined && { keyGeneration }),
      conditions: isKeyLoaded(observed)
        ? conditions(observed, "True", issued(user))
        : conditions(observed, "False", pending(user, keyGeneration)),
      observedGeneration: generation,
    },
    requeueAfterMs: Math.max(1000, renewalMs(claims) - nowMs),
  };
}

/**
 * Returns whether slurmctld accepts tokens of the current key generation. While it does not report, the previous result applies,
 * because a controller that moves receives the key before it starts.
 */
function isKeyLoaded({ before, keyGeneration, loadedKeyGeneration }: TokenObserved): boolean {
  if (loadedKeyGeneration !== undefined) return loadedKeyGeneration === keyGeneration;
  const ready = before?.conditions?.find(({ type }) => type === "Ready");
  return before?.keyGeneration === keyGeneration && ready?.status === "True";
}

function issued(user: string): ReadyReason {
  return { reason: "Issued", message: `the Secret of the same name has a token for ${user}` };
}

function pending(user: string, generation: number | undefined): ReadyReason {
  const message = `the Secret of the same name has a token for ${user}, but slurmctld has not loaded key generation ${generation} yet`;
  return { reason: "KeyPending", message };
}

function whyNot(
  { cluster, clusterUsers = [], keyGeneration }: TokenObserved,
  { user }: SlurmTokenSpec,
): ReadyReason | undefined {
  if (!cluster) {
    const message = "the SlurmCluster is missing or invalid";
    return { reason: "NoSlurmCluster", message, isUnknown: true };
  }
  if (!cluster.rest.enabled) {
    const message = `SLURM's REST API is off: set spec.rest.enabled of SlurmCluster ${SLURM_CLUSTER_NAME}`;
    return { reason: "RestDisabled", message };
  }
  const users = tokenUsers(cluster.users, clusterUsers);
  const declared = users.find(({ name }) => name === user);
  if (!declared) return { reason: "UserUnknown", message: unknownUser(user, users) };
  if (declared.uid < FIRST_UID) {
    const message = `${user} has uid ${declared.uid}: system users cannot have a token`;
    return { reason: "UserOfSystem", message };
  }
  if (keyGeneration === undefined) {
    const message = "the SlurmCluster's keys are missing or unreadable";
    return { reason: "NoKeys", message, isUnknown: true };
  }
  return undefined;
}

function unknownUser(user: string, users: readonly TokenUser[]): string {
  const names = users.slice(0, NAMED_USERS).map(({ name }) => name);
  const more = users.length > NAMED_USERS ? ", ..." : "";
  const known = names.length === 0 ? "there are no users" : `the users are ${names.join(", ")}${more}`;
  return `${user} is not an enabled user; add or enable the ClusterUser: ${known}`;
}

/** Returns the claims of the existing token if they match the spec and it is not due for renewal. */
function reusableClaims(
  { before, keyGeneration, nowMs }: TokenObserved,
  user: string,
  lifetimeS: number,
): TokenClaims | undefined {
  const { issuedAt, expiresAt } = before ?? {};
  if (issuedAt === undefined || expiresAt === undefined) return undefined;
  const claims = { user, issuedAt: Date.parse(issuedAt) / 1000, expiresAt: Date.parse(expiresAt) / 1000 };
  const matchesSpec =
    before?.user === user &&
    before.keyGeneration === keyGeneration &&
    claims.expiresAt - claims.issuedAt === lifetimeS;
  // A token issued by a clock that was ahead would be valid for too long.
  const isFromFuture = claims.issuedAt * 1000 > nowMs;
  return matchesSpec && !isFromFuture && nowMs < renewalMs(claims) ? claims : undefined;
}

function fresh(user: string, lifetimeS: number, nowMs: number): TokenClaims {
  const issuedAt = Math.floor(nowMs / 1000);
  return { user, issuedAt, expiresAt: issuedAt + lifetimeS };
}

function renewalMs({ issuedAt, expiresAt }: TokenClaims): number {
  return (issuedAt + (expiresAt - issuedAt) * RENEWED_AT) * 1000;
}

function notIssued(observed: TokenObserved, why: ReadyReason): TokenPlan {
  const { before, generation } = observed;
  const { conditions: _, observedGeneration: __, ...existing } = before ?? {};
  return {
    claims: why.isUnknown === true ? undefined : "nothing",
    status: {
      // Preserve the token's fields, because `status.user` is what causes its later removal.
      ...(why.isUnknown === true && existing),
      conditions: conditions(observed, "False", why),
      observedGeneration: generation,
    },
    requeueAfterMs: undefined,
  };
}

/** Returns the status to write before the first token, so that the token is tracked even if the operator is interrupted. */
export function issuingStatus(observed: TokenObserved, { user }: TokenClaims): SlurmTokenStatus {
  const why = { reason: "Issuing", message: `creating a token for ${user}` };
  return {
    user,
    conditions: conditions(observed, "False", why),
    observedGeneration: observed.generation,
  };
}

function conditions(
  { before, generation, nowMs }: TokenObserved,
  status: "True" | "False",
  { reason, message }: ReadyReason,
) {
  const condition = { type: "Ready", status, reason, message, observedGeneration: generation };
  return setCondition(before?.conditions ?? [], condition, isoOf(Math.floor(nowMs / 1000)));
}

/** Formats a time as RFC 3339 without fractions, as Kubernetes does. */
function isoOf(unixSeconds: number): string {
  return new Date(unixSeconds * 1000).toISOString().replace(".000Z", "Z");
}
