import { expect } from "chai";
import * as fc from "fast-check";
import { encodeCbor, RecordError } from "@cluster-os/identity";
import { toHex } from "@cluster-os/std";
import { decodeMessage, encodeMessage, type Body, type Message } from "../src/wire/message.ts";
import { decodeUpdate, encodeUpdate, type Update } from "../src/gossip/update.ts";
import { signAlive, signLeft, StatementReader } from "../src/wire/records.ts";
import { ReplayWindow } from "../src/wire/replay.ts";
import { Sealing, SEALING_BYTES } from "../src/wire/sealing.ts";
import { CLUSTER_ID, descriptionNumber, identityNumber, RING_KEY } from "./mini-network.ts";

const nodeIds = fc.integer({ min: 1, max: 5 }).map((number) => identityNumber(number).nodeId);
const incarnations = fc.integer({ min: 0, max: 2 ** 52 + 2 ** 20 });
const byteStrings = fc.uint8Array({ maxLength: 50 }).map((bytes) => new Uint8Array(bytes));
const recordKeys = fc.string({ minLength: 1, maxLength: 30 });

const updateOfAnyKind: fc.Arbitrary<Update> = fc.oneof(
  fc.record({ kind: fc.constant("cluster-record" as const), key: recordKeys, bytes: byteStrings }),
  fc.record({
    kind: fc.constant("alive" as const),
    record: byteStrings,
    address: fc.string({ maxLength: 50 }),
  }),
  fc.record({ kind: fc.constant("left" as const), record: byteStrings }),
  fc.record({
    kind: fc.constantFrom("suspect" as const, "failed" as const),
    nodeId: nodeIds,
    incarnation: incarnations,
    accuser: nodeIds,
  }),
);

const bodyOfAnyKind: fc.Arbitrary<Body> = fc.oneof(
  fc.record({
    kind: fc.constantFrom("ping" as const, "ack" as const, "nack" as const),
    sequence: incarnations,
  }),
  fc.record({
    kind: fc.constant("ping-request" as const),
    sequence: incarnations,
    target: nodeIds,
    address: fc.string({ maxLength: 50 }),
  }),
  fc.record({ kind: fc.constant("ack" as const), sequence: incarnations, hashPrefix: byteStrings }),
  fc.constant({ kind: "gossip" as const }),
  fc.record({ kind: fc.constant("sync-hash" as const), hash: byteStrings }),
  fc.record(
    {
      kind: fc.constant("sync-offer" as const),
      members: fc.array(
        fc.record({
          nodeId: nodeIds,
          incarnation: incarnations,
          status: fc.constantFrom("alive" as const, "failed" as const, "left" as const),
        }),
      ),
      records: fc.array(fc.record({ key: recordKeys, version: incarnations, hash: byteStrings })),
      isNewcomer: fc.constant(true as const),
    },
    { requiredKeys: ["kind", "members", "records"] },
  ),
  fc.record(
    {
      kind: fc.constant("sync-data" as const),
      members: fc.array(nodeIds),
      records: fc.array(recordKeys),
      isIntroduction: fc.constant(true as const),
    },
    { requiredKeys: ["kind", "members", "records"] },
  ),
  fc.record({ kind: fc.constant("user" as const), topic: fc.string({ maxLength: 50 }), body: byteStrings }),
);

describe("the wire format", () => {
  it("round-trips every message", async () => {
    await fc.assert(
      fc.property(bodyOfAnyKind, fc.array(byteStrings, { maxLength: 5 }), (body, updates) => {
        const message: Message = { body, updates };
        expect(decodeMessage(encodeMessage(message))).to.deep.equal(message);
      }),
    );
  });

  it("round-trips every update", async () => {
    await fc.assert(
      fc.property(updateOfAnyKind, (update) => {
        expect(decodeUpdate(encodeUpdate(update))).to.deep.equal(update);
      }),
    );
  });

  it("rejects garbage without throwing", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (garbage) => {
        decodeMessage(garbage);
        decodeUpdate(garbage);
      }),
    );
    const wrong: unknown[] = [
      [],
      [99],
      [3, new Uint8Array(31), 1, new Uint8Array(32)],
      [0, "", new Uint8Array(1)],
      "text",
    ];
    for (const value of wrong) expect(decodeUpdate(encodeCbor(value))).to.equal(undefined);
    for (const value of [[[99], []], [[0, -1], []], [[0, 1]], [[0, 1], ["text"]]]) {
      expect(decodeMessage(encodeCbor(value))).to.equal(undefined);
    }
  });
});

describe("statements", () => {
  const description = descriptionNumber(1);
  const identity = identityNumber(1);

  it("round-trip", () => {
    const reader = new StatementReader();
    const alive = signAlive(identity, 5, { ...description, label: "rack 3" });
    expect(reader.open("alive", alive.bytes)).to.deep.equal(alive);
    const left = signLeft(identity, 6);
    expect(reader.open("left", left.bytes)).to.deep.equal(left);
  });

  it("are rejected if modified or of another kind", () => {
    const reader = new StatementReader();
    const { bytes } = signAlive(identity, 5, description);
    expect(() => reader.open("left", bytes)).to.throw(RecordError);
    const changed = Uint8Array.from(bytes, (byte, at) => (at === bytes.length - 100 ? byte ^ 1 : byte));
    expect(() => reader.open("alive", changed)).to.throw(RecordError);
  });
});

/** The offset of the sender's key in a message. */
const SENDER_AT = 11;

describe("encryption", () => {
  const options = { clusterId: CLUSTER_ID, ringKeys: [RING_KEY], bootCounter: 3 };
  const alice = new Sealing({ ...options, identity: identityNumber(1) });
  const bob = new Sealing({ ...options, identity: identityNumber(2) });
  const plain = new Uint8Array([1, 2, 3]);

  it("decrypts for the intended receiver and identifies the sender", () => {
    const opened = bob.open(alice.seal(plain, identityNumber(2).nodeId));
    if ("why" in opened) return expect.fail(opened.why);
    expect(opened).to.include({ sender: identityNumber(1).nodeId, bootCounter: 3 });
    expect(opened.plain).to.deep.equal(plain);
    expect(opened.isGenuine()).to.equal(true);
  });

  it("rejects a forged sender and a reflected message", () => {
    const [aliceId, bobId] = [identityNumber(1), identityNumber(2)];
    const inAlicesName = { ...identityNumber(3), nodeId: aliceId.nodeId, publicKey: aliceId.publicKey };
    const forger = new Sealing({ ...options, identity: inAlicesName });
    for (const audience of [bobId.nodeId, undefined]) {
      const opened = bob.open(forger.seal(plain, audience));
      expect("isGenuine" in opened && opened.isGenuine(), String(audience)).to.equal(false);
      const own = bob.open(alice.seal(plain, audience));
      expect("isGenuine" in own && own.isGenuine(), String(audience)).to.equal(true);
    }
    // Reflect it in the receiver's name. The pair key is the same in both directions.
    const sentBack = alice.seal(plain, bobId.nodeId);
    sentBack.set(bobId.publicKey, SENDER_AT);
    expect(alice.open(sentBack)).to.have.property("why", "unopened");
  });

  it("never reuses a nonce, and stays within the declared overhead", () => {
    const sealed = Array.from({ length: 50 }, () => alice.seal(plain, undefined));
    expect(new Set(sealed.map((bytes) => toHex(bytes.subarray(43, 55)))).size).to.equal(50);
    expect(sealed[0]).to.have.length(plain.length + SEALING_BYTES);
  });

  const other = { id: 1, key: new Uint8Array(32).fill(9) };
  const rejected: [string, string, Sealing][] = [
    [
      "another ring key of the same ID",
      "unopened",
      new Sealing({ ...options, identity: identityNumber(2), ringKeys: [other] }),
    ],
    [
      "a ring key of another ID",
      "unknownKey",
      new Sealing({ ...options, identity: identityNumber(2), ringKeys: [{ ...RING_KEY, id: 2 }] }),
    ],
    [
      "another cluster",
      "foreign",
      new Sealing({ ...options, identity: identityNumber(2), clusterId: "f".repeat(32) }),
    ],
    [
      "another cluster whose ID starts like this one's",
      "unopened",
      new Sealing({ ...options, identity: identityNumber(2), clusterId: CLUSTER_ID.slice(0, 30) + "00" }),
    ],
    ["another receiver", "unopened", new Sealing({ ...options, identity: identityNumber(3) })],
  ];
  for (const [name, why, reader] of rejected) {
    it(`does not decrypt for ${name}: ${why}`, () => {
      expect(reader.open(alice.seal(plain, identityNumber(2).nodeId))).to.have.property("why", why);
    });
  }

  it("decrypts with an older gossip key during a rotation", () => {
    const rotating = new Sealing({
      ...options,
      identity: identityNumber(2),
      ringKeys: [RING_KEY, { id: 2, key: other.key }],
    });
    expect(rotating.open(alice.seal(plain, undefined))).to.have.property("sender");
    expect(alice.open(rotating.seal(plain, undefined)), "encrypted with the newest key").to.deep.equal({
      why: "unknownKey",
      sender: identityNumber(2).nodeId,
      ringKeyId: 2,
    });
    alice.setRingKeys([RING_KEY, { id: 2, key: other.key }]);
    expect(alice.open(rotating.seal(plain, undefined))).to.have.property("sender");
    alice.setRingKeys([RING_KEY]);
  });

  it("detects any changed bit", async () => {
    const sealed = alice.seal(plain, undefined);
    await fc.assert(
      fc.property(fc.nat({ max: sealed.length - 1 }), fc.integer({ min: 0, max: 7 }), (at, bit) => {
        const changed = Uint8Array.from(sealed, (byte, index) => (index === at ? byte ^ (1 << bit) : byte));
        expect(bob.open(changed)).to.have.property("why");
      }),
    );
  });
});

describe("the replay window", () => {
  it("matches a reference implementation within its range", async () => {
    const events = fc.array(fc.tuple(fc.integer({ min: 1, max: 3 }), fc.integer({ min: 0, max: 3_000 })), {
      maxLength: 200,
    });
    await fc.assert(
      fc.property(events, (received) => {
        const window = new ReplayWindow();
        const seen = new Set<string>();
        let [highestBoot, highest] = [0, -1];
        for (const [boot, sequence] of received) {
          const isFresh = window.isFresh(boot, sequence);
          if (boot < highestBoot) expect(isFresh, "of an earlier boot").to.equal(false);
          else if (boot > highestBoot) expect(isFresh, "of a later boot").to.equal(true);
          else if (sequence <= highest - 1_024) expect(isFresh, "too old").to.equal(false);
          else expect(isFresh).to.equal(!seen.has(`${boot} ${sequence}`));
          if (!isFresh) continue;
          window.add(boot, sequence);
          seen.add(`${boot} ${sequence}`);
          highest = boot > highestBoot ? sequence : Math.max(highest, sequence);
          highestBoot = boot;
        }
      }),
      { numRuns: 300 },
    );
  });
});
