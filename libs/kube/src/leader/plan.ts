import type { Instant, Timeouts } from "@cluster-os/std";
import { type Lease, microTime } from "../well-known.ts";

export interface ElectionTimes {
  /** The lease expires this long after other candidates observed its last renewal. Default 15 s. */
  readonly leaseMs: number;
  /** The leader gives up if it cannot renew for this long. Must be less than `leaseMs`. Default 10 s. */
  readonly renewDeadlineMs: number;
  /** The interval between attempts. Default 2 s. */
  readonly retryMs: number;
  /** The interval between successful renewals. Default: `retryMs`. */
  readonly renewMs?: number;
}

/** The defaults of Kubernetes' own components. */
export const ELECTION_TIMES: ElectionTimes = { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2000 };

/** Half as many writes as {@link ELECTION_TIMES}, with the same failover time and a similar tolerance of API outages. */
export const OPERATOR_ELECTION_TIMES: ElectionTimes = {
  leaseMs: 15_000,
  renewDeadlineMs: 12_000,
  retryMs: 2000,
  renewMs: 4000,
};

/** Scales every duration of `times`. */
export function scaledElection(timeouts: Timeouts, times = ELECTION_TIMES): ElectionTimes {
  const { leaseMs, renewDeadlineMs, retryMs, renewMs } = times;
  return {
    leaseMs: timeouts.ms(leaseMs),
    renewDeadlineMs: timeouts.ms(renewDeadlineMs),
    retryMs: timeouts.ms(retryMs),
    ...(renewMs !== undefined && { renewMs: timeouts.ms(renewMs) }),
  };
}

/** A Lease and the local time at which this version was first observed. The holder's clock may be off by hours. */
export interface SeenLease {
  readonly lease: Lease;
  readonly seenAt: Instant;
}

/** The Lease annotation that names the next leader. It is empty while the leader requests a better-placed successor. */
const SUCCESSOR = "cluster-os.dev/successor";

export interface Candidate {
  readonly identity: string;
  /** The candidate would fail together with the component that it must recover, so another one should lead if possible. */
  readonly isMisplaced: boolean;
}

/** The desired content of a Lease. */
export interface LeaseContent {
  readonly spec: NonNullable<Lease["spec"]>;
  /** The candidate that offered to lead next. Empty while a successor is requested, and absent otherwise. */
  readonly successor?: string;
}

export type ElectionAction =
  /** Acquires or renews the Lease. */
  | ({ readonly kind: "create" | "replace" } & LeaseContent)
  /** Volunteers as the successor that the leader has requested. */
  | ({ readonly kind: "offer" } & LeaseContent)
  | { readonly kind: "wait" };

/** Chooses a candidate's action for the observed Lease. If the write conflicts, another candidate was first. */
export function planElection(
  seen: SeenLease | undefined,
  { identity, isMisplaced }: Candidate,
  now: { readonly at: Instant; readonly wallTime: number },
  leaseMs: number,
): ElectionAction {
  const renewTime = microTime(now.wallTime);
  const claim = { holderIdentity: identity, leaseDurationSeconds: Math.ceil(leaseMs / 1000), renewTime };
  if (seen === undefined)
    return { kind: "create", spec: { ...claim, acquireTime: renewTime, leaseTransitions: 0 } };
  const { holderIdentity = "", leaseDurationSeconds, ...spec } = seen.lease.spec ?? {};
  const successor = successorOf(seen.lease);
  if (holderIdentity === identity)
    return {
      kind: "replace",
      spec: { ...spec, ...claim },
      ...(isMisplaced && { successor: successor ?? "" }),
    };
  const validMs = (leaseDurationSeconds ?? leaseMs / 1000) * 1000;
  if (holderIdentity !== "" && now.at < seen.seenAt + validMs) {
    if (successor !== "" || isMisplaced) return { kind: "wait" };
    return { kind: "offer", spec: { ...seen.lease.spec }, successor: identity };
  }
  const leaseTransitions = (spec.leaseTransitions ?? 0) + 1;
  return { kind: "replace", spec: { ...claim, acquireTime: renewTime, leaseTransitions } };
}

/** Returns the content that a stopping leader writes: the Lease passes to the successor, or has no holder. */
export function planRelease(lease: Lease, wallTime: number, leaseMs: number): LeaseContent {
  const renewTime = microTime(wallTime);
  const successor = successorOf(lease);
  if (!successor) return { spec: { ...lease.spec, holderIdentity: "", leaseDurationSeconds: 1, renewTime } };
  const leaseTransitions = (lease.spec?.leaseTransitions ?? 0) + 1;
  const leaseDurationSeconds = Math.ceil(leaseMs / 1000);
  const times = { leaseDurationSeconds, acquireTime: renewTime, renewTime };
  return { spec: { ...times, holderIdentity: successor, leaseTransitions } };
}

/** See {@link LeaseContent.successor}. */
export function successorOf({ metadata }: Pick<Lease, "metadata">): string | undefined {
  return metadata.annotations?.[SUCCESSOR];
}

/** Returns `lease` with a new spec and successor annotation. Other metadata is preserved. */
export function withContent(lease: Lease, { spec, successor }: LeaseContent): Lease {
  const { [SUCCESSOR]: _, ...others } = lease.metadata.annotations ?? {};
  const annotations = successor === undefined ? others : { ...others, [SUCCESSOR]: successor };
  return { ...lease, metadata: { ...lease.metadata, annotations }, spec };
}

export function emptyLease(namespace: string, name: string): Lease {
  return { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { namespace, name } };
}
