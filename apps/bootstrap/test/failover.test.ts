import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import { requestWithFailover } from "../src/peer-api/failover.ts";
import { PeerApiError } from "../src/peer-api/protocol.ts";

const RESPONSE = Uint8Array.of(1);
const notReady = new PeerApiError(503, "this server is not ready yet");
const rejected = new PeerApiError(403, "not for this node");
const unreachable = new TypeError("fetch failed");

/** Queries servers that return `replies`, in that order. */
async function query(replies: readonly (Uint8Array | Error)[], signal = new AbortController().signal) {
  const servers = replies.map((_, at) => ({ to: `ed25519:${at}` as NodeId, address: String(at) }));
  let requests = 0;
  const peers = {
    request: ({ address }: { readonly address: string }): Promise<Uint8Array> => {
      requests += 1;
      const reply = replies[Number(address)]!;
      return reply instanceof Error ? Promise.reject(reply) : Promise.resolve(reply);
    },
  };
  const request = { topic: "any", body: new Uint8Array(), signal };
  const outcome = await requestWithFailover(peers, servers, request).catch((error: unknown) => error);
  return { outcome, requests };
}

describe("requestWithFailover", () => {
  const cases = [
    { name: "stops at the first response", replies: [RESPONSE, notReady], outcome: RESPONSE, requests: 1 },
    {
      name: "skips a server that is not ready",
      replies: [notReady, RESPONSE],
      outcome: RESPONSE,
      requests: 2,
    },
    { name: "skips an unreachable server", replies: [unreachable, RESPONSE], outcome: RESPONSE, requests: 2 },
    { name: "treats a rejection as final", replies: [rejected, RESPONSE], outcome: rejected, requests: 1 },
    {
      name: "fails with the last server's error",
      replies: [unreachable, notReady],
      outcome: notReady,
      requests: 2,
    },
  ];
  for (const { name, replies, outcome, requests } of cases)
    it(name, async () => expect(await query(replies)).to.deep.equal({ outcome, requests }));

  it("returns a retryable error if there is no server", async () => {
    expect((await query([])).outcome).to.include({ status: 503, message: "no server is responding yet" });
  });

  it("queries no further server once it is aborted", async () => {
    expect((await query([unreachable, RESPONSE], AbortSignal.abort())).requests).to.equal(1);
  });
});
