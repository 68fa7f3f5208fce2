import type { ReplicaId } from "./manifest.ts";
import { reaches, type Position } from "./position.ts";

/** What a replica says of itself, after it has checked everything it keeps. */
export interface ReplicaReport {
  readonly replica: ReplicaId;
  /** The highest epoch it promised or followed; it refuses lower ones. 0 before the first. */
  readonly promised: number;
  /** The newest snapshot it keeps that is whole: manifest and every block match their checksums. */
  readonly position?: Position;
  /** Who keeps the directory according to that snapshot. */
  readonly replicas?: readonly ReplicaId[];
  /** A newer snapshot that it once kept and may have acknowledged, and that is damaged now. */
  readonly lost?: Position;
}

/** Whether nothing that this replica may have acknowledged is newer than what is chosen. */
export function countsFor(report: ReplicaReport, chosen: Position | undefined): boolean {
  return report.lost === undefined || reaches(chosen, report.lost);
}
