import { describeOffset, evaluateClock, LARGEST_SKEW_MS } from "@cluster-os/time";
import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

/** Smaller offsets are not reported, because the measurement itself takes up to about a second. */
const MIN_REPORTED_OFFSET_MS = 2_000;

/**
 * Checks the offset from the servers' clocks first, because that is what causes failures, and then chrony's
 * own status.
 */
export function checkClock({ status, clock }: HostFacts): readonly Finding[] {
  const off = (status?.clockOffsets ?? []).filter(
    ({ offsetMs }) => Math.abs(offsetMs) > MIN_REPORTED_OFFSET_MS,
  );
  const worst = off.reduce((most, { offsetMs }) => Math.max(most, Math.abs(offsetMs)), 0);
  const [first] = off;
  if (first) {
    const what = `this clock is ${describeOffset(first.offsetMs)}${first.offsetMs > 0 ? " of" : ""} ${off.map(({ name }) => name).join(", ")}`;
    return [
      worst > LARGEST_SKEW_MS
        ? finding("clock-skew", what)
        : finding("clock-skew", what, {
            severity: "warning",
            why: "log timestamps do not line up, and certificates are rejected if the offset grows",
          }),
    ];
  }
  // A node without a cluster may have no time source to follow.
  if (!clock || status?.clusterId === undefined) return [];
  const condition = evaluateClock(clock);
  return condition.status === "True"
    ? []
    : [
        finding(
          "clock-unsynchronized",
          condition.message,
          condition.reason === "ClockOff" ? { severity: "error" } : {},
        ),
      ];
}
