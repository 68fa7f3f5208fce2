import { generateIdentity } from "@cluster-os/identity";
import type { Instant, Rng } from "@cluster-os/std";
import type { Address } from "./table/member.ts";
import { Membership } from "./membership.ts";
import type { MembershipEffect, MembershipInput } from "./protocol.ts";

/** Enough members to exercise joining, gossip and probing. */
const MEMBERS = 5;
/** In measurements, ten times as many messages hardly made the next one faster. */
const MESSAGES = 160;

interface Packet {
  readonly from: Address;
  readonly to: Address;
  readonly bytes: Uint8Array;
}

/**
 * Warms up the JIT compiler by forming a throwaway cluster in virtual time, with its own identities and
 * gossip key. A new process handles a message several times slower than one that has run the code a hundred
 * times, and a joining node receives messages from all others at once. Yields after each message, so that the
 * caller can do other work.
 */
export function* warmUp(rng: Rng): Generator<void, void> {
  const packets: Packet[] = [];
  const members = new Map<Address, Membership>();
  const ringKey = { id: 1, key: rng.bytes(32) };
  let now: Instant = 0;
  for (let number = 1; number <= MEMBERS; number += 1)
    members.set(addressOf(number), createMember(rng, ringKey, now));
  const step = (address: Address, input: MembershipInput): void => {
    packets.push(...packetsOf(address, members.get(address)?.step(input, now) ?? []));
  };
  for (const address of members.keys()) step(address, { kind: "join", seeds: [addressOf(1)] });
  for (let delivered = 0; delivered < MESSAGES;) {
    const packet = packets.shift();
    if (packet) {
      step(packet.to, { kind: "datagram", from: packet.from, bytes: packet.bytes });
      delivered += 1;
      yield;
      continue;
    }
    now = Math.min(...[...members.values()].map(({ wakeAt }) => wakeAt));
    for (const [address, { wakeAt }] of members) if (wakeAt <= now) step(address, { kind: "wake" });
  }
}

function createMember(
  rng: Rng,
  ringKey: { readonly id: number; readonly key: Uint8Array },
  now: Instant,
): Membership {
  const membership = new Membership({
    identity: generateIdentity(rng),
    rng,
    clusterId: "00000000000000000000000000000000",
    ringKeys: [ringKey],
    bootCounter: 1,
    description: {
      wireguardKey: new Uint8Array(rng.bytes(32)),
      sealingKey: new Uint8Array(rng.bytes(32)),
      ringKeyId: ringKey.id,
      gossipPort: 8686,
      wireguardPort: 51820,
      capabilities: { cpu: 1, memoryBytes: 1, gpus: 0 },
      roles: ["worker"],
      kubernetes: { state: "none", epoch: 0 },
      lifecycle: "join",
      version: "0",
    },
    isAdmitted: () => true,
    verifyFact: () => ({ version: 1 }),
    now,
  });
  const own = `rehearsal/${rng.bytes(4).join(".")}`;
  membership.step({ kind: "publish-fact", key: own, bytes: rng.bytes(64) }, now);
  return membership;
}

function packetsOf(from: Address, effects: readonly MembershipEffect[]): readonly Packet[] {
  return effects.flatMap((effect) =>
    effect.kind === "send" ? [{ from, to: effect.to, bytes: effect.bytes }] : [],
  );
}

/** Returns an address in a documentation network (RFC 5737). Nothing is ever sent there. */
function addressOf(number: number): Address {
  return `192.0.2.${number}:8686`;
}
