import type { Instant } from "@cluster-os/std";

/**
 * How long members may go on to disagree who is alive once nothing is wrong, in milliseconds. Who holds another failed, or remembers where
 * it was, dials it after 30 s at the latest; half as long again is for what is lost of the exchange, and until all were told.
 */
export const AGREED_WITHIN_MS: Instant = 45_000;
