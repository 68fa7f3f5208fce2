import type { MemberStatus } from "../src/index.ts";
import { decodeMessage, encodeMessage, type Body } from "../src/wire/message.ts";
import { decodeUpdate, encodeUpdate, type Update } from "../src/gossip/update.ts";
import { Sealing } from "../src/wire/sealing.ts";
import { CLUSTER_ID, identityNumber, RING_KEY, type MiniNetwork } from "./mini-network.ts";

/** Returns a function that builds arbitrary, correctly encrypted messages from node `number`. */
export function forger(number: number, bootCounter = 9) {
  const options = {
    identity: identityNumber(number),
    clusterId: CLUSTER_ID,
    ringKeys: [RING_KEY],
    bootCounter,
  };
  const sealing = new Sealing(options);
  return (to: number | undefined, body: Body, updates: readonly Update[] = []): Uint8Array =>
    sealing.seal(
      encodeMessage({ body, updates: updates.map(encodeUpdate) }),
      to === undefined ? undefined : identityNumber(to).nodeId,
    );
}

/** Returns a function that decodes messages to node `number`. It returns undefined for other receivers. */
export function readerOf(number: number) {
  const options = { identity: identityNumber(number), clusterId: CLUSTER_ID, ringKeys: [RING_KEY] };
  const sealing = new Sealing({ ...options, bootCounter: 1 });
  return (bytes: Uint8Array): { readonly body: Body; readonly updates: readonly Update[] } | undefined => {
    const opened = sealing.open(bytes);
    const message = "why" in opened ? undefined : decodeMessage(opened.plain);
    return (
      message && {
        body: message.body,
        updates: message.updates.flatMap((update) => decodeUpdate(update) ?? []),
      }
    );
  };
}

export function statusOn(network: MiniNetwork, observer: number, number: number): MemberStatus | undefined {
  const members = network.node(observer).membership.members();
  return members.find(({ nodeId }) => nodeId === identityNumber(number).nodeId)?.status;
}
