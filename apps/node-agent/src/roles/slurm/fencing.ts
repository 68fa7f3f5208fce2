import { LEASE_SECONDS_MAX } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import type { ControllerObserved } from "./controller.ts";
import type { DesiredController } from "./desired.ts";
import { replicaRoleIn, type StateObserved } from "./state.ts";

/** What a renewal of the controller's Lease covers. */
export type RenewalScope =
  /** The Lease is left to expire, and another node is elected. */
  | "nothing"
  /** The node is taking over or saving the state: the Lease is renewed, but slurmctld's deadline is not extended. */
  | "lease"
  /** The Lease is renewed, and slurmctld's deadline is extended. */
  | "controller";

export type FencingObserved = Pick<ControllerObserved, "fencer" | "configHash" | "state">;

/** How long a takeover or a release may make no progress before another node is elected. */
const PROGRESS_TIMEOUT_MS = 20_000;

/** `stalledMs` is the time since the Lease last changed or the takeover last made progress. */
export function renewalScope(
  observed: FencingObserved,
  desired: DesiredController | undefined,
  stalledMs: number,
  timeouts = Timeouts.DEFAULT,
): RenewalScope {
  if (!desired) return "nothing";
  const { epoch, isReleaseWanted } = desired.lease;
  if (replicaRoleIn(epoch, observed.state) === "outvoted") return "nothing";
  if (!isReleaseWanted && mayRun(observed, epoch)) return "controller";
  return stalledMs < Math.max(timeouts.ms(PROGRESS_TIMEOUT_MS), 3000 * desired.leaseSeconds)
    ? "lease"
    : "nothing";
}

/**
 * slurmctld starts only once the newest state is in place. Once it runs in this epoch, it keeps running whatever happens to the
 * other replicas, and while node-agent restarts.
 */
function mayRun({ fencer, configHash, state }: FencingObserved, epoch: number): boolean {
  if (!fencer || configHash === undefined) return false;
  const replicaRole = replicaRoleIn(epoch, state);
  if (fencer.state === "running") return fencer.epoch === epoch && replicaRole !== "follows";
  return fencer.state === "waiting" && fencer.epoch <= epoch && replicaRole === "leads";
}

const DEFAULT_LEASE_SECONDS = 6;

/** Covers the time that a busy kernel needs to kill slurmctld at its deadline, and the drift between two nodes' clocks within a lease. */
const MARGIN_MS = 500;

/**
 * slurmctld's deadline after a renewal that was requested at `requestedAtMs` (milliseconds since boot). The operator starts to
 * wait for the Lease's expiry after that instant, and waits for its whole duration.
 */
export function deadlineMs(requestedAtMs: number, leaseSeconds: number): number {
  return requestedAtMs + leaseSeconds * 1000 - MARGIN_MS;
}

/**
 * The duration to write with a renewal, in seconds: `leaseSeconds`, but at least until `until`, the latest deadline that was granted
 * under this Lease. Both times are milliseconds since boot.
 */
export function leaseDurationToWrite(leaseSeconds: number, requestedAtMs: number, until: number): number {
  return Math.max(leaseSeconds, Math.ceil((until - requestedAtMs) / 1000));
}

/**
 * How long slurmctld keeps running while node-agent restarts. An upgrade restarts it twice, and also bootstrap, which issues its
 * certificate. If the node fails in that time, the failover is that much later.
 */
export function restartLeaseSeconds(configured: number, timeouts: Timeouts): number {
  return Math.min(Math.max(configured, timeouts.seconds(20)), LEASE_SECONDS_MAX);
}

/**
 * slurmctld's deadline without a renewal of the Lease: until then, a majority of the replicas accepts no other leader. A Lease that
 * names another node or requests a release still takes precedence. Undefined without such a majority, or if the Lease has not yet
 * extended the deadline in this epoch (`ranIn`). Also undefined while `mayFound` is set, because the next holder would then start
 * without waiting for the replicas.
 */
export function majorityDeadlineMs(
  state: StateObserved,
  desired: DesiredController | undefined,
  ranIn: number | undefined,
): number | undefined {
  if (!desired || ranIn !== desired.lease.epoch || state.kind === "closed") return undefined;
  if (desired.lease.isReleaseWanted || desired.lease.mayFound) return undefined;
  const { role, heldUntil } = state.status;
  const isLeading = role.kind === "leader" && role.epoch === ranIn;
  return isLeading && heldUntil !== undefined ? heldUntil - MARGIN_MS : undefined;
}

/** How long before its deadline slurmctld gets SIGTERM, so that it saves its state. The fencer's unit uses the same value. */
export const GRACE_MS = 2000;

/**
 * The Lease's duration on this node. On slow nodes, the operator waits for the scaled default before it elects another node, so a
 * shorter Lease would not speed up a failover. It would only load the API server with renewals that time out.
 */
export function scaledLeaseSeconds(configured: number, timeouts: Timeouts): number {
  if (timeouts.scale === 1) return configured;
  return Math.min(Math.max(configured, timeouts.seconds(DEFAULT_LEASE_SECONDS)), LEASE_SECONDS_MAX);
}

/** Milliseconds between renewals. Two may fail before slurmctld gets SIGTERM. */
export function renewalMs(leaseSeconds: number): number {
  return Math.max(500, (leaseSeconds * 1000 - MARGIN_MS - GRACE_MS) / 4);
}
