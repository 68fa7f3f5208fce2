import { expect } from "chai";
import { signRecord } from "@cluster-os/identity";
import { z } from "zod";
import type { MembershipEffect } from "../src/index.ts";
import { encodeMessage } from "../src/wire/message.ts";
import { decodeUpdate, encodeUpdate, type Update } from "../src/gossip/update.ts";
import { signAlive } from "../src/wire/records.ts";
import { Sealing } from "../src/wire/sealing.ts";
import { firstIncarnation } from "../src/table/self.ts";
import { forger, statusOn } from "./forger.ts";
import {
  addressOf,
  CLUSTER_ID,
  descriptionNumber,
  formedCluster,
  identityNumber,
  range,
  RING_KEY,
  type MiniNetwork,
} from "./mini-network.ts";

const LIAR = 3;
const LAST_INCARNATION = Number.MAX_SAFE_INTEGER;

/** Returns a statement about a node with an invalid signature. */
function forgedUpdate(number: number, at: number): Update {
  const genuine = signAlive(identityNumber(number), firstIncarnation(1) + at, descriptionNumber(number));
  const record = new Uint8Array(genuine.bytes);
  record[record.length - 1 - (at % 32)]! ^= 1;
  return { kind: "alive", record, address: "" };
}

/** Returns a record of node 3 with invalid content, bypassing the real schema. */
function ownRecord(payload: { incarnation: number; padding?: Uint8Array }): Update {
  const type = { name: "node", version: 1, payload: z.looseObject({ incarnation: z.number() }) };
  const words = { description: descriptionNumber(LIAR), ...payload };
  return { kind: "alive", record: signRecord(type, words, identityNumber(LIAR)), address: "" };
}

const forge = forger(LIAR, 1_000);

function deliver(network: MiniNetwork, updates: readonly Update[]): readonly MembershipEffect[] {
  const bytes = forge(1, { kind: "gossip" }, updates);
  return network.feed(1, { kind: "datagram", from: addressOf(LIAR), bytes });
}

const reports = (network: MiniNetwork) =>
  network.node(1).effects.filter((effect) => effect.kind === "misconduct");

describe("a member that sends invalid data", () => {
  it("is reported once, however much is rejected", () => {
    const network = formedCluster(3, { seed: 41 });
    for (const at of range(1, 10)) deliver(network, [forgedUpdate(2, at)]);
    expect(reports(network)).to.deep.equal([
      { kind: "misconduct", nodeId: identityNumber(LIAR).nodeId, from: addressOf(LIAR), what: "news" },
    ]);
    expect(network.node(1).membership.counters().badNews).to.equal(10);
  });

  it("is rate-limited after many rejections, but stays alive", () => {
    const network = formedCluster(3, { seed: 42 });
    for (const at of range(1, 400)) deliver(network, [forgedUpdate(2, at)]);
    const { badNews, unread } = network.node(1).membership.counters();
    expect(badNews).to.be.at.least(64).and.at.most(66);
    expect(badNews + unread).to.equal(400);
    network.run(20_000);
    const statuses = range(1, 3).map((number) => [2, 3].map((other) => statusOn(network, number, other)));
    expect(statuses.flat().filter((status) => status === "failed" || status === "suspect")).to.deep.equal([]);
    expect(network.node(1).changes.filter(({ status }) => status === "failed")).to.deep.equal([]);
    deliver(network, [forgedUpdate(2, 1)]);
    expect(network.node(1).membership.counters().badNews, "processed again").to.equal(badNews + 1);
  });

  it("is reported once and rate-limited for invalid admission records", () => {
    const network = formedCluster(3, { seed: 45 });
    // An empty record is invalid for every verifier.
    for (const _ of range(1, 400))
      deliver(network, [{ kind: "cluster-record", key: "admission 2", bytes: new Uint8Array() }]);
    expect(reports(network)).to.deep.equal([
      { kind: "misconduct", nodeId: identityNumber(LIAR).nodeId, from: addressOf(LIAR), what: "fact" },
    ]);
    expect(network.node(1).membership.counters().unread).to.be.above(300);
  });

  const rejected: [string, () => Update][] = [
    ["claims an incarnation above the limit", () => ownRecord({ incarnation: LAST_INCARNATION })],
    [
      "sends a 10 MB statement",
      () => ownRecord({ incarnation: firstIncarnation(1_000), padding: new Uint8Array(10_000_000) }),
    ],
  ];
  for (const [name, forge] of rejected) {
    it(`and ${name} is ignored, and nothing is forwarded`, () => {
      const network = formedCluster(3, { seed: 43 });
      const before = network.node(1).membership.members();
      const effects = deliver(network, [forge()]);
      expect(network.node(1).membership.members()).to.deep.equal(before);
      expect(effects.filter(({ kind }) => kind === "member-changed")).to.deep.equal([]);
      expect(reports(network)).to.have.length(1);
      const { sentBytes } = network;
      network.run(2_000);
      expect(network.sentBytes - sentBytes, "passed on").to.be.lessThan(100_000);
    });
  }

  it("cannot accuse an incarnation above the limit", () => {
    const accused = { nodeId: identityNumber(2).nodeId, accuser: identityNumber(LIAR).nodeId };
    const update = encodeUpdate({ kind: "failed", ...accused, incarnation: LAST_INCARNATION });
    expect(decodeUpdate(update)).to.equal(undefined);
  });

  for (const [manner, audience] of [
    ["in a direct message", 1],
    ["in a message for any member", undefined],
  ] as const)
    it(`and impersonates another ${manner} is reported by address, and the victim is unaffected`, () => {
      const network = formedCluster(3, { seed: 44 });
      const { nodeId, publicKey } = identityNumber(2);
      // A holder of the gossip key can encrypt as any member, but can authenticate only as itself.
      const identity = { ...identityNumber(LIAR), nodeId, publicKey };
      const options = { clusterId: CLUSTER_ID, ringKeys: [RING_KEY], bootCounter: 1_000 };
      const sealing = new Sealing({ identity, ...options });
      const plain = encodeMessage({ body: { kind: "gossip" }, updates: [] });
      for (let count = 0; count < 100; count += 1) {
        const bytes = sealing.seal(plain, audience && identityNumber(audience).nodeId);
        network.feed(1, { kind: "datagram", from: addressOf(LIAR), bytes });
      }
      expect(reports(network)).to.deep.equal([
        { kind: "misconduct", nodeId, from: addressOf(LIAR), what: "forged" },
      ]);
      network.run(10_000);
      expect(network.allSee([1, 2, 3], "alive")).to.equal(true);
      expect(network.node(1).changes.filter(({ status }) => status === "suspect")).to.deep.equal([]);
    });
});
