import type { Instant } from "@cluster-os/std";
import { type Lease, microTime } from "../well-known.ts";

export interface ElectionTimes {
  /** So long after its last renewal, as others saw it, a leader is none any more. Default 15 s. */
  readonly leaseMs: number;
  /** A leader that could not renew for so long gives up. Less than `leaseMs`. Default 10 s. */
  readonly renewDeadlineMs: number;
  /** Between two tries. Default 2 s. */
  readonly retryMs: number;
  /** Between two successful renewals. Default: `retryMs`. */
  readonly renewMs?: number;
}

/** Those of Kubernetes' own components. */
export const ELECTION_TIMES: ElectionTimes = { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2000 };

/** Half as many writes as {@link ELECTION_TIMES}, with the same failover time and a similar tolerance of API outages. */
export const OPERATOR_ELECTION_TIMES: ElectionTimes = {
  leaseMs: 15_000,
  renewDeadlineMs: 12_000,
  retryMs: 2000,
  renewMs: 4000,
};

/** `times` for machines that are `patience` times slower than usual. */
export function patientElection(patience: number, times = ELECTION_TIMES): ElectionTimes {
  const { leaseMs, renewDeadlineMs, retryMs, renewMs } = times;
  return {
    leaseMs: leaseMs * patience,
    renewDeadlineMs: renewDeadlineMs * patience,
    retryMs: retryMs * patience,
    ...(renewMs !== undefined && { renewMs: renewMs * patience }),
  };
}

/** A Lease, and when this version of it was first seen here: the holder's clock may be hours off. */
export interface SeenLease {
  readonly lease: Lease;
  readonly seenAt: Instant;
}

/** On a Lease: who is to lead next. Empty while the leader looks for somebody who is better placed. */
const SUCCESSOR = "cluster-os.dev/successor";

export interface Candidate {
  readonly identity: string;
  /** It would be lost together with what it is to mend: another one should lead, if there is one. */
  readonly isMisplaced: boolean;
}

/** What a Lease is to say. */
export interface LeaseContent {
  readonly spec: NonNullable<Lease["spec"]>;
  /** Who offered to lead next; empty while one is looked for; left out where none is. */
  readonly successor?: string;
}

export type ElectionAct =
  /** Leads from then on, or still. */
  | ({ readonly kind: "create" | "replace" } & LeaseContent)
  /** Tells a leader who looks for one that here is a candidate. */
  | ({ readonly kind: "offer" } & LeaseContent)
  | { readonly kind: "wait" };

/** What a candidate does about the Lease it sees. A write that is a conflict was somebody else's turn. */
export function planElection(
  seen: SeenLease | undefined,
  { identity, isMisplaced }: Candidate,
  now: { readonly at: Instant; readonly wallTime: number },
  leaseMs: number,
): ElectionAct {
  const renewTime = microTime(now.wallTime);
  const mine = { holderIdentity: identity, leaseDurationSeconds: Math.ceil(leaseMs / 1000), renewTime };
  if (seen === undefined)
    return { kind: "create", spec: { ...mine, acquireTime: renewTime, leaseTransitions: 0 } };
  const { holderIdentity = "", leaseDurationSeconds, ...spec } = seen.lease.spec ?? {};
  const successor = successorOf(seen.lease);
  if (holderIdentity === identity)
    return {
      kind: "replace",
      spec: { ...spec, ...mine },
      ...(isMisplaced && { successor: successor ?? "" }),
    };
  const validMs = (leaseDurationSeconds ?? leaseMs / 1000) * 1000;
  if (holderIdentity !== "" && now.at < seen.seenAt + validMs) {
    if (successor !== "" || isMisplaced) return { kind: "wait" };
    return { kind: "offer", spec: { ...seen.lease.spec }, successor: identity };
  }
  const leaseTransitions = (spec.leaseTransitions ?? 0) + 1;
  return { kind: "replace", spec: { ...mine, acquireTime: renewTime, leaseTransitions } };
}

/** What a leader leaves behind that has ended everything: its successor's lease, or nobody's. */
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

/** `lease` with another content; what else stands on it stays. */
export function withContent(lease: Lease, { spec, successor }: LeaseContent): Lease {
  const { [SUCCESSOR]: _, ...others } = lease.metadata.annotations ?? {};
  const annotations = successor === undefined ? others : { ...others, [SUCCESSOR]: successor };
  return { ...lease, metadata: { ...lease.metadata, annotations }, spec };
}
