import type { PeerApiClient, PeerCall } from "./client.ts";
import { PeerApiError } from "./protocol.ts";

type Recipient = Pick<PeerCall, "to" | "address">;

/**
 * Tries the servers in order and returns the first response. Their readiness comes from gossip, and may be outdated. Throws a
 * final rejection (4xx) immediately, and otherwise the last server's error, or a PeerApiError (503) if there is no server.
 */
export async function requestWithFailover(
  peers: Pick<PeerApiClient, "request">,
  servers: readonly Recipient[],
  request: Omit<PeerCall, keyof Recipient>,
): Promise<Uint8Array> {
  let failure: unknown = new PeerApiError(503, "no server is responding yet");
  for (const server of servers) {
    try {
      return await peers.request({ ...server, ...request });
    } catch (error) {
      if (request.signal.aborted || (error instanceof PeerApiError && error.status < 500)) throw error;
      failure = error;
    }
  }
  throw failure;
}
