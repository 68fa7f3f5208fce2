/** Released exports that have been replaced. Only index.ts imports this file. */
import { Timeouts } from "@cluster-os/std";
import { scaledElection, type ElectionTimes } from "./leader/plan.ts";

/** @deprecated Use `scaledElection`. */
export function patientElection(patience: number, times?: ElectionTimes): ElectionTimes {
  return scaledElection(new Timeouts(patience), times);
}
