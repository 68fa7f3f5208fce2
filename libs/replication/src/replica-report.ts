import type { ReplicaId } from "./manifest.ts";
import { reaches, type Position } from "./position.ts";

/** A replica's state, after it has verified its store. */
export interface ReplicaReport {
  readonly replica: ReplicaId;
  /** The highest epoch that it has promised or followed, or 0 if none. It rejects lower epochs. */
  readonly promised: number;
  /** Its newest intact snapshot: the manifest and every block match their checksums. */
  readonly position?: Position;
  /** The replica set of that snapshot. */
  readonly replicas?: readonly ReplicaId[];
  /** A newer snapshot that it had stored and may have acknowledged, but that is now damaged. */
  readonly lost?: Position;
}

/** Returns whether `chosen` is at least as new as any damaged snapshot that the replica may have acknowledged. */
export function countsFor(report: ReplicaReport, chosen: Position | undefined): boolean {
  return report.lost === undefined || reaches(chosen, report.lost);
}
