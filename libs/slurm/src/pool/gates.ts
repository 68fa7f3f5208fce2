/** slurm-operator's plan: when to let the scheduler see a pod that can preempt others. */
import type { Instant, Timeouts } from "@cluster-os/std";

/** A pod that has the scheduling gate, and what the pool can do for it. */
export interface GatedPod {
  readonly uid: string;
  /**
   * - `fits`: the scheduler has room for it now.
   * - `borrows`: SLURM has room for its loan, or may have.
   * - `full`: it must wait for jobs or pods to end, or preempt.
   * - `never`: no node of the pool can take it.
   */
  readonly prospect: "fits" | "borrows" | "full" | "never";
}

/** Passed from one plan to the next. Losing it only keeps pods gated for longer. */
export interface GateTimers {
  /** By pod: when it was first seen, and when the pool last had room for it. */
  readonly held: ReadonlyMap<string, { readonly since: Instant; readonly roomAt: Instant }>;
  /** The last pod that was given free room. */
  readonly last?: { readonly uid: string; readonly at: Instant } | undefined;
}

export interface GatePlan {
  /** The UIDs of the pods whose gate to remove. */
  readonly released: ReadonlySet<string>;
  readonly timers: GateTimers;
}

/** Longer than the loan of a finished pod takes to return. */
const FULL_MS = 15_000;
/** For a loan that SLURM does not grant although it has room. */
const LONGEST_MS = 300_000;
const BINDING_MS = 3000;

/** Pods that fit are released one at a time, because two may count on the same room. `unbound` has the UIDs of all waiting pods. */
export function planGates(
  pods: readonly GatedPod[],
  unbound: Pick<ReadonlySet<string>, "has">,
  before: GateTimers | undefined,
  { now, timeouts }: { readonly now: Instant; readonly timeouts: Timeouts },
): GatePlan {
  const held = new Map<string, { since: Instant; roomAt: Instant }>();
  const released = new Set<string>();
  let last = before?.last;
  if (last && (!unbound.has(last.uid) || now - last.at >= timeouts.ms(BINDING_MS))) last = undefined;
  for (const { uid, prospect } of pods) {
    const { since = now, roomAt = now } = before?.held.get(uid) ?? {};
    const isFull = prospect === "full";
    held.set(uid, { since, roomAt: isFull ? roomAt : now });
    const isDue = now - since >= timeouts.ms(LONGEST_MS) || (isFull && now - roomAt >= timeouts.ms(FULL_MS));
    const isNext = prospect === "fits" && !last;
    if (isNext) last = { uid, at: now };
    if (isNext || isDue || prospect === "never") released.add(uid);
  }
  return { released, timers: { held, last } };
}
