import type { PeerApiClient, PeerCall } from "./client.ts";
import { PeerApiError } from "./protocol.ts";

type Recipient = Pick<PeerCall, "to" | "address">;

/**
 * The first answer of servers that are asked one after the other: that one is ready is known from gossip, and need not be so this
 * moment. Throws a refusal that is final (4xx) at once, else what the last one failed with; PeerApiError 503 where there is nobody to ask.
 */
export async function askInTurn(
  peers: Pick<PeerApiClient, "ask">,
  servers: readonly Recipient[],
  request: Omit<PeerCall, keyof Recipient>,
): Promise<Uint8Array> {
  let failure: unknown = new PeerApiError(503, "no server is responding yet");
  for (const server of servers) {
    try {
      return await peers.ask({ ...server, ...request });
    } catch (error) {
      if (request.signal.aborted || (error instanceof PeerApiError && error.status < 500)) throw error;
      failure = error;
    }
  }
  throw failure;
}
