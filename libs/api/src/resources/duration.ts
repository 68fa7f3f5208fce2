import { z } from "zod";
import { withRules } from "./rules.ts";

const DURATION = /^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$/;

/** Converts a duration such as "1h30m" to seconds. Returns undefined for any other format. */
export function durationSeconds(text: string): number | undefined {
  const [, hours = "0h", minutes = "0m", seconds = "0s"] = DURATION.exec(text) ?? [];
  if (!DURATION.test(text) || text === "") return undefined;
  return parseInt(hours) * 3600 + parseInt(minutes) * 60 + parseInt(seconds);
}

/**
 * A duration in hours, minutes and seconds, with bounds in seconds. `message` must state both the format and
 * the bounds.
 */
export function boundedDuration(
  { leastS, mostS = Infinity }: { readonly leastS: number; readonly mostS?: number },
  message: string,
) {
  const most = mostS === Infinity ? "" : ` && duration(self) <= duration("${mostS}s")`;
  return withRules(z.string().min(2).max(24), [
    {
      cel: `self.matches(r"${DURATION.source}") && duration(self) >= duration("${leastS}s")${most}`,
      holds: (text) => {
        const seconds = durationSeconds(text) ?? 0;
        return seconds >= leastS && seconds <= mostS;
      },
      message,
    },
  ]);
}
