import type { Tracking } from "./tracking.ts";

export interface ClockObserved {
  /** Undefined if chrony does not respond. */
  readonly tracking: Tracking | undefined;
  /** Whether this node may set its clock. A container may not, because its host does. */
  readonly canSetClock: boolean;
}

/** The ClockSynchronized condition, without its timestamp. */
export interface ClockCondition {
  readonly type: "ClockSynchronized";
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
}

/** Kerberos tolerates minutes and certificates seconds, but comparing logs across nodes needs a fraction of a second. */
const CLOSE_MS = 500;

/**
 * Returns the ClockSynchronized condition. It stays constant while the clock is healthy, because each change is an API write. So
 * it omits the selected source, which changes among sources that agree; `chronyc tracking` shows it.
 */
export function evaluateClock({ tracking, canSetClock }: ClockObserved): ClockCondition {
  const condition = (status: ClockCondition["status"], reason: string, message: string): ClockCondition => ({
    type: "ClockSynchronized",
    status,
    reason,
    message,
  });
  if (!tracking) return condition("Unknown", "TimeServiceSilent", "chrony is not responding on this node");
  const { source, isOwnClock, offsetMs } = tracking;
  if (isOwnClock)
    return condition(
      "True",
      "ReferenceClock",
      "no external time source; the cluster synchronizes with this server's clock",
    );
  if (source === undefined)
    return condition("False", "NoSource", "not synchronized with any time source yet");
  const isClose = Math.abs(offsetMs) <= CLOSE_MS;
  if (!isClose) {
    const remedy = canSetClock ? "chrony is correcting it" : "correct the clock on this container's host";
    const offset = `${describeOffset(offsetMs)}${offsetMs > 0 ? " of" : ""}`;
    return condition("False", "ClockOff", `the clock is ${offset} ${source}; ${remedy}`);
  }
  return canSetClock
    ? condition("True", "Synchronized", "synchronized with the time sources")
    : condition("True", "HostClockAgrees", "the host sets the clock, and the time sources agree with it");
}

/** Formats an offset, for example "2 h ahead". It is coarse, so that the text stays stable while the offset is large. */
export function describeOffset(offsetMs: number): string {
  const seconds = Math.abs(offsetMs) / 1000;
  const size =
    seconds >= 5400
      ? `${Math.round(seconds / 3600)} h`
      : seconds >= 90
        ? `${Math.round(seconds / 60)} min`
        : seconds >= 10
          ? `${Math.round(seconds)} s`
          : "some seconds";
  return `${size} ${offsetMs > 0 ? "ahead" : "behind"}`;
}
