/**
 * A snapshot's position in the history of a directory. The nominating component assigns epochs, each to at most one leader. The
 * leader numbers its snapshots with `sequence`, continuing from the snapshot that it started from.
 */
export interface Position {
  readonly epoch: number;
  readonly sequence: number;
}

/** Compares by epoch, then by sequence. Negative if `left` is older. */
export function comparePositions(left: Position, right: Position): number {
  return left.epoch - right.epoch || left.sequence - right.sequence;
}

/** Returns whether `position` is at or after `goal`. True if there is no goal, and otherwise false if there is no position. */
export function reaches(position: Position | undefined, goal: Position | undefined): boolean {
  if (!goal) return true;
  return position !== undefined && comparePositions(position, goal) >= 0;
}

/** Formats a position for logs and messages: "3/41" is epoch 3, sequence 41. */
export function showPosition(position: Position | undefined): string {
  return position ? `${position.epoch}/${position.sequence}` : "nothing";
}
