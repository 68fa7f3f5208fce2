import { expect } from "chai";
import type { NodeId } from "@cluster-os/identity";
import { askInTurn } from "../src/peer-api/in-turn.ts";
import { PeerApiError } from "../src/peer-api/protocol.ts";

const ANSWER = Uint8Array.of(1);
const notReady = new PeerApiError(503, "this server is not ready yet");
const refused = new PeerApiError(403, "not for this node");
const unreachable = new TypeError("fetch failed");

/** Asks servers that reply so, the first one first. */
async function ask(replies: readonly (Uint8Array | Error)[], signal = new AbortController().signal) {
  const servers = replies.map((_, at) => ({ to: `ed25519:${at}` as NodeId, address: String(at) }));
  let asked = 0;
  const peers = {
    ask: ({ address }: { readonly address: string }): Promise<Uint8Array> => {
      asked += 1;
      const reply = replies[Number(address)]!;
      return reply instanceof Error ? Promise.reject(reply) : Promise.resolve(reply);
    },
  };
  const request = { topic: "any", body: new Uint8Array(), signal };
  const outcome = await askInTurn(peers, servers, request).catch((error: unknown) => error);
  return { outcome, asked };
}

describe("askInTurn", () => {
  const cases = [
    { name: "asks no more than it must", replies: [ANSWER, notReady], outcome: ANSWER, asked: 1 },
    { name: "passes over who is not ready", replies: [notReady, ANSWER], outcome: ANSWER, asked: 2 },
    { name: "passes over who is not there", replies: [unreachable, ANSWER], outcome: ANSWER, asked: 2 },
    { name: "takes a refusal for all", replies: [refused, ANSWER], outcome: refused, asked: 1 },
    { name: "fails as the last one did", replies: [unreachable, notReady], outcome: notReady, asked: 2 },
  ];
  for (const { name, replies, outcome, asked } of cases)
    it(name, async () => expect(await ask(replies)).to.deep.equal({ outcome, asked }));

  it("says to ask again where there is nobody", async () => {
    expect((await ask([])).outcome).to.include({ status: 503, message: "no server is responding yet" });
  });

  it("asks nobody else once it is called off", async () => {
    expect((await ask([unreachable, ANSWER], AbortSignal.abort())).asked).to.equal(1);
  });
});
