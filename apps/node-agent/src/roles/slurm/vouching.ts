import { standingIn, type StateObserved } from "./state.ts";
import type { ControllerObserved } from "./controller.ts";
import type { ControllerWish } from "./wish.ts";

/** What this machine answers for with the controller's Lease. */
export type Vouching =
  /** The Lease falls silent, and another machine is elected. */
  | "nothing"
  /** It is at work on taking over, or on saving all: the Lease is renewed, and slurmctld gets no time by that. */
  | "lease"
  /** The Lease is renewed, and slurmctld may run on the strength of it. */
  | "controller";

/** So long a machine may get nowhere in taking over, or take to save all, before another one is to try. Milliseconds. */
const AT_WORK_MS = 20_000;

/** `sinceMs`: for how long the Lease has wanted the same of this machine, and it has not got on. */
export function vouching(
  observed: Omit<ControllerObserved, "unit">,
  wish: ControllerWish | undefined,
  sinceMs: number,
): Vouching {
  if (!wish) return "nothing";
  const { epoch, isReleaseWanted } = wish.lease;
  if (standingIn(epoch, observed.state) === "outvoted") return "nothing";
  if (!isReleaseWanted && mayRun(observed, epoch)) return "controller";
  return sinceMs < Math.max(AT_WORK_MS, 3000 * wish.leaseSeconds) ? "lease" : "nothing";
}

/**
 * slurmctld begins only where the newest state is in place. Once it runs in this epoch it goes on whatever becomes of the
 * other copies, and while this process begins anew.
 */
function mayRun({ fencer, configHash, state }: Omit<ControllerObserved, "unit">, epoch: number): boolean {
  if (!fencer || configHash === undefined) return false;
  const standing = standingIn(epoch, state);
  if (fencer.state === "running") return fencer.epoch === epoch && standing !== "follows";
  return fencer.state === "waiting" && fencer.epoch <= epoch && standing === "leads";
}

/**
 * The kernel ends slurmctld within this time of its deadline, on a machine with much else to do; and by so much clocks of two machines
 * may differ within a lease. Milliseconds.
 */
const MARGIN_MS = 500;

/**
 * Until when slurmctld may run, after a renewal that was asked for at `askedAtMs` (milliseconds since boot). Whoever waits for
 * this Lease to fall silent began to wait after that, and waits for the whole of it.
 */
export function deadlineMs(askedAtMs: number, leaseSeconds: number): number {
  return askedAtMs + leaseSeconds * 1000 - MARGIN_MS;
}

/**
 * How long the Lease is to last from a renewal on, in seconds: for `leaseSeconds`, and at least until `until`, when the last slurmctld that
 * anybody let run by it has ended. Both times in milliseconds since boot.
 */
export function lastingSeconds(leaseSeconds: number, askedAtMs: number, until: number): number {
  return Math.max(leaseSeconds, Math.ceil((until - askedAtMs) / 1000));
}

/**
 * So long slurmctld goes on while its node-agent begins anew: an upgrade does that twice, and bootstrap, which node-agent needs for its
 * certificate, is away as well. If the machine is lost in that time, another one is named as much later. Seconds.
 */
export const RETURN_SECONDS = 20;

/**
 * Until when slurmctld may run though its Lease is not renewed: for so long a majority of the copies promises nobody else to lead. A
 * Lease that names another machine, or wants it to let go, stands all the same. Undefined where there is no such majority, or where
 * nobody has vouched for slurmctld in this epoch yet: it was `ranIn` another. Undefined also while another machine may found: as long as the
 * API knows of no copy, whoever is named next begins without asking the copies, and so without waiting for what they promised.
 */
export function heldDeadlineMs(
  state: StateObserved,
  wish: ControllerWish | undefined,
  ranIn: number | undefined,
): number | undefined {
  if (!wish || ranIn !== wish.lease.epoch || state.kind === "closed") return undefined;
  if (wish.lease.isReleaseWanted || wish.lease.mayFound) return undefined;
  const { role, heldUntil } = state.status;
  const isLeading = role.kind === "leader" && role.epoch === ranIn;
  return isLeading && heldUntil !== undefined ? heldUntil - MARGIN_MS : undefined;
}

/** How long before its deadline slurmctld is asked to end, so that it saves everything. The fencer's unit says the same. */
export const GRACE_MS = 2000;

/** Milliseconds between renewals: two may fail before slurmctld is asked to end. */
export function renewalMs(leaseSeconds: number): number {
  return Math.max(500, (leaseSeconds * 1000 - MARGIN_MS - GRACE_MS) / 4);
}
