/** The durations in this file match production. */
export const LEASE_MS = 6000;
/** The nominator waits this much longer than the Lease duration. */
export const EXPIRY_MARGIN_MS = 1000;
/** The service's deadline is this much earlier than the expiry of the Lease or hold. */
export const DEADLINE_MARGIN_MS = 500;
export const HOLD_MS = 7000;
/** After a gap this long in API responses, the nominator restarts its expiry timer. */
export const OBSERVATION_GAP_MS = 6000;
/** A nominee that has not become the leader after this time stops renewing its Lease. */
export const TAKEOVER_TIMEOUT_MS = 20_000;
