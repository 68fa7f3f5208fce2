import type { MembershipConfig } from "./config.ts";

/**
 * Above this many members, full comparisons become less frequent, so that the traffic per member stays
 * constant.
 */
const PUSH_PULL_SCALE_FROM = 32;

/** Returns the interval between full comparisons, in milliseconds. */
export function pushPullIntervalMs(
  config: Pick<MembershipConfig, "pushPullIntervalMs">,
  memberCount: number,
): number {
  if (memberCount <= PUSH_PULL_SCALE_FROM) return config.pushPullIntervalMs;
  return config.pushPullIntervalMs * (Math.ceil(Math.log2(memberCount / PUSH_PULL_SCALE_FROM)) + 1);
}
