import { expect } from "chai";
import * as fc from "fast-check";
import { generateSigningKey } from "@cluster-os/identity";
import { seededRng, shuffled } from "@cluster-os/std";
import {
  AdmissionError,
  sealRingKeys,
  KeyRing,
  nextRingKeyId,
  openRingKey,
  receiveRingKeys,
  ringKeyCheck,
  ringKeyNumber,
  signRingKey,
  type RingKey,
} from "../src/index.ts";
import { authority, bob, carol, genesisOf } from "./support.ts";

const { clusterId, payload } = genesisOf();
const trust = { clusterId, authorityKey: payload.authorityKey };
const key = (id: number, fill = id): RingKey => ({ id, key: new Uint8Array(32).fill(fill) });
const GENESIS = key(1);

function record(of: RingKey, stage: "staged" | "active", signer = authority): Uint8Array {
  const check = ringKeyCheck(of, clusterId);
  return signRingKey({ clusterId, id: of.id, check, stage, revocations: 0, madeAt: 5 }, signer);
}

const ringOf = (keys: readonly RingKey[], records: readonly Uint8Array[] = []): KeyRing =>
  new KeyRing(trust, { keys, records });

describe("key ring", () => {
  it("encrypts with the initial key until another is active", () => {
    const genesis = ringOf([GENESIS]);
    const staged = genesis.with({ keys: [key(300)], records: [record(key(300), "staged")] });
    const active = staged.with({ records: [record(key(300), "active")] });
    expect([genesis, staged, active].map(({ sealing }) => sealing.id)).to.deep.equal([1, 1, 300]);
    expect(staged.sealingLast.map(({ id }) => id)).to.deep.equal([300, 1]);
    expect(active.sealingLast.map(({ id }) => id)).to.deep.equal([1, 300]);
    expect(active.retired().contents.keys).to.deep.equal([key(300)]);
    expect([staged.hasOldKeys, active.hasOldKeys, active.retired().hasOldKeys]).to.deep.equal([
      false,
      true,
      false,
    ]);
  });

  it("detects a missing announced key and keeps using the current one", () => {
    const behind = ringOf([GENESIS]).with({ records: [record(key(300), "active")] });
    expect(behind.isBehind).to.equal(true);
    expect(behind.sealing).to.deep.equal(GENESIS);
    expect(behind.with({ keys: [key(300)] }).sealing).to.deep.equal(key(300));
  });

  const rejected: readonly { name: string; keys: RingKey[]; records: Uint8Array[] }[] = [
    { name: "a key without a record", keys: [key(300)], records: [] },
    { name: "a key with the ID of the initial key", keys: [key(1, 9)], records: [] },
    {
      name: "a key that does not match its record",
      keys: [key(300, 9)],
      records: [record(key(300), "active")],
    },
  ];
  for (const { name, keys, records } of rejected) {
    it(`ignores ${name}`, () => {
      const ring = ringOf([GENESIS]).with({ keys, records });
      expect(ring.contents.keys).to.deep.equal([GENESIS]);
      expect(ring.sealing).to.deep.equal(GENESIS);
    });
  }

  it("rejects a record from another signer or another cluster", () => {
    const foreign = record(key(300), "active", generateSigningKey(seededRng(8)));
    expect(() => ringOf([GENESIS]).with({ records: [foreign] })).to.throw("an unexpected key");
    expect(() => openRingKey(record(key(300), "active"), { ...trust, clusterId: "0".repeat(32) })).to.throw(
      AdmissionError,
      "belongs to cluster",
    );
    expect(() => ringOf([])).to.throw(AdmissionError, "none of the ring keys");
  });

  it("does not depend on the order of keys and records", async () => {
    const rotations = [300, 301, 700].map((id) => key(id));
    const pieces = rotations.flatMap((one) => [
      { keys: [one] },
      { records: [record(one, "staged")] },
      { records: [record(one, "active")] },
    ]);
    const all = { keys: rotations, records: rotations.map((one) => record(one, "active")) };
    const expected = ringOf([GENESIS]).with(all);
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        // A key that arrives before its record is ignored, so deliver everything twice, as members do.
        const order = shuffled(seededRng(seed), pieces);
        const ring = [...order, ...order].reduce((before, piece) => before.with(piece), ringOf([GENESIS]));
        expect(ring.contents).to.deep.equal(expected.contents);
        expect(ring.sealing.id).to.equal(700);
      }),
      { numRuns: 20 },
    );
  });

  it("numbers rotations from 1, regardless of their random IDs", () => {
    const first = nextRingKeyId(1, seededRng(1));
    const second = nextRingKeyId(first, seededRng(2));
    expect([1, first, second].map(ringKeyNumber)).to.deep.equal([1, 2, 3]);
    expect(nextRingKeyId(1, seededRng(3))).to.not.equal(first);
  });
});

describe("gossip key transfer", () => {
  it("decrypts only for one node of one cluster", () => {
    const handing = { clusterId, keys: [key(4)], records: [], revocations: [] };
    const box = sealRingKeys(carol.sealing.publicKey, handing, seededRng(1));
    expect(receiveRingKeys(carol.sealing, box, clusterId)).to.deep.equal(handing);
    expect(() => receiveRingKeys(bob.sealing, box, clusterId)).to.throw("does not open");
    expect(() => receiveRingKeys(carol.sealing, box, "0".repeat(32))).to.throw(
      AdmissionError,
      "another cluster",
    );
  });
});
