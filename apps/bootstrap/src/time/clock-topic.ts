import { decodeCbor, encodeCbor, type NodeId } from "@cluster-os/identity";
import type { Clock } from "@cluster-os/std";
import { clockOffset } from "@cluster-os/time";
import { z } from "zod";
import type { PeerApiClient } from "../peer-api/client.ts";
import type { PeerHandler } from "../peer-api/protocol.ts";

/** The peer API topic that returns a member's wall clock time. */
export const CLOCK_TOPIC = "clock";

const ClockResponse = z.object({
  /** Unix milliseconds. */
  wallTime: z.number(),
});

export function clockHandler(clock: Clock): PeerHandler {
  return () => Promise.resolve(encodeCbor({ wallTime: Math.round(clock.wallTime()) }));
}

/** Measures how far this clock is ahead of another node's, in milliseconds. */
export async function measureClockOffset(
  peers: Pick<PeerApiClient, "request">,
  clock: Clock,
  to: { readonly nodeId: NodeId; readonly meshAddress: string },
  signal: AbortSignal,
): Promise<number> {
  const sentAt = clock.wallTime();
  const call = { to: to.nodeId, address: to.meshAddress, topic: CLOCK_TOPIC, body: new Uint8Array(), signal };
  const { wallTime } = ClockResponse.parse(decodeCbor(await peers.request(call)));
  return clockOffset({ askedAt: sentAt, answeredAt: clock.wallTime(), theirs: wallTime });
}
