/** The state of this node's clock as chrony reports it. */
export interface Tracking {
  /** The selected source; undefined if there is none. */
  readonly source: string | undefined;
  /** Whether chrony uses the local clock as its reference, as the server that the others follow does. */
  readonly isOwnClock: boolean;
  /** 0 while the clock is not synchronized. */
  readonly stratum: number;
  /** How far this clock is ahead of the source's, in milliseconds; negative when it is behind. */
  readonly offsetMs: number;
}

/** chrony's reference ID of its own clock, 127.127.1.1. */
const OWN_CLOCK = "7F7F0101";

/** Parses the line that `chronyc -c tracking` prints (the fields of `chronyc tracking`). Returns undefined for other input. */
export function parseTracking(line: string): Tracking | undefined {
  const fields = line.trim().split(",");
  const [referenceId = "", name = "", stratumText = "", , correctionText = ""] = fields;
  const leap = fields[13];
  const stratum = Number(stratumText);
  const correctionS = Number(correctionText);
  if (fields.length !== 14 || !Number.isInteger(stratum) || !Number.isFinite(correctionS)) return undefined;
  const isOwnClock = referenceId === OWN_CLOCK;
  const isUnsynchronized = leap === "Not synchronised" || stratum === 0;
  return {
    source: isUnsynchronized || isOwnClock ? undefined : name,
    isOwnClock: isOwnClock && !isUnsynchronized,
    stratum: isUnsynchronized ? 0 : stratum,
    // The field is the correction to add to this clock. Avoid a negative zero.
    offsetMs: correctionS === 0 ? 0 : -correctionS * 1000,
  };
}
