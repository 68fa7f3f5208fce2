/** Requests without a body, whose response is JSON. */
import type { z } from "zod";
import type { PeerApiClient } from "../peer-api/client.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { PlacedMember } from "../view.ts";

export function encodeReport(report: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(report));
}

/** Returns undefined if the member runs a version without this topic. */
export async function requestReport<T>(
  peers: Pick<PeerApiClient, "request">,
  { member, meshAddress }: PlacedMember,
  { topic, shape, signal }: { topic: string; shape: z.ZodType<T>; signal: AbortSignal },
): Promise<T | undefined> {
  try {
    const call = { to: member.nodeId, address: meshAddress, topic, body: new Uint8Array(), signal };
    return shape.parse(JSON.parse(Buffer.from(await peers.request(call)).toString()));
  } catch (error) {
    if (error instanceof PeerApiError && error.status === 404) return undefined;
    throw error;
  }
}
