import type { Instant } from "@cluster-os/std";

/**
 * How long members may disagree about which nodes are alive after the last fault. A member redials a failed
 * or remembered peer within 30 s. The other 15 s allow for lost packets and for gossip to spread.
 */
export const AGREED_WITHIN_MS: Instant = 45_000;
