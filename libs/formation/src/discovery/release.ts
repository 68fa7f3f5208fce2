import { WIRE_VERSION } from "@cluster-os/membership";
import { z } from "zod";

/**
 * The release that a node runs. It is in the beacon, whose format is fixed, so that nodes that cannot gossip
 * can report why.
 */
export const Release = z.object({
  version: z.string().max(64),
  /** The gossip versions that it supports. A release that adds one must keep its predecessor's. */
  gossip: z.array(z.int().min(1)).max(8),
});
export type Release = z.infer<typeof Release>;

export function ownRelease(version: string): Release {
  return { version, gossip: [WIRE_VERSION] };
}

/** The sender's version, if it shares no gossip version with this node. Only 0.1.0 announces no release. */
export function incompatibleVersion(
  release: Release = { version: "0.1.0", gossip: [4] },
): string | undefined {
  return release.gossip.includes(WIRE_VERSION) ? undefined : release.version.replaceAll(/[^\w.+~-]/g, "?");
}
