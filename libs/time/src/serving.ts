/** What a server that does not serve time yet knows about the other servers. */
export interface ServingObserved {
  /** How many other servers the cluster has, reachable or not. */
  readonly otherServers: number;
  /** How far this clock is ahead of each server that responded, in milliseconds. */
  readonly offsetsMs: readonly number[];
  /** How long this server has only followed the others, in milliseconds. */
  readonly waitedMs: number;
}

/** Above the error of a reading, and above the second at which chrony steps the clock. */
const CLOSE_MS = 2_000;
/** Long enough for the mesh to come up and for chrony to take the time from a running server. */
const WAIT_MS = 30_000;
/** A clock that cannot be set never catches up. */
const WAIT_BEHIND_MS = 300_000;

/**
 * Whether a server may start to serve its own time. In orphan mode the server with the lowest address never follows the
 * others, so it has to take their time first. When all servers start together, the latest clock is served first.
 */
export function mayServeTime({ otherServers, offsetsMs, waitedMs }: ServingObserved): boolean {
  if (otherServers === 0) return true;
  if (offsetsMs.some((offsetMs) => offsetMs < -CLOSE_MS)) return waitedMs >= WAIT_BEHIND_MS;
  const agrees = offsetsMs.length > 0 && offsetsMs.every((offsetMs) => offsetMs <= CLOSE_MS);
  return agrees || waitedMs >= WAIT_MS;
}
