import { expect } from "chai";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fromHex, toHex } from "@cluster-os/std";
import { INTRODUCTION } from "../src/gossip/introductions.ts";
import { decodeMessage, encodeMessage, type Message } from "../src/wire/message.ts";
import { encodeUpdate } from "../src/gossip/update.ts";
import { signAlive, signLeft } from "../src/wire/records.ts";
import { Sealing } from "../src/wire/sealing.ts";
import { firstIncarnation } from "../src/table/self.ts";
import { CLUSTER_ID, descriptionNumber, identityNumber, RING_KEY } from "./mini-network.ts";

const [one, two] = [identityNumber(1), identityNumber(2)];
const incarnation = firstIncarnation(3);
const { bytes: record } = signAlive(one, incarnation, descriptionNumber(1));

/** Messages whose bytes must be the same in all versions. */
const messages: { name: string; message: Message; to: typeof two | undefined }[] = [
  { name: "ping", message: { body: { kind: "ping", sequence: 7 }, updates: [] }, to: two },
  {
    name: "ack",
    message: { body: { kind: "ack", sequence: 7, hashPrefix: new Uint8Array([1, 2, 3, 4]) }, updates: [] },
    to: two,
  },
  {
    name: "gossip",
    message: {
      body: { kind: "gossip" },
      updates: [
        encodeUpdate({ kind: "alive", record, address: "[fe80::1]:8686" }),
        encodeUpdate({ kind: "left", record: signLeft(one, incarnation).bytes }),
        encodeUpdate({ kind: "suspect", nodeId: two.nodeId, incarnation, accuser: one.nodeId }),
        encodeUpdate({ kind: "cluster-record", key: "admission", bytes: new Uint8Array([1, 2, 3]) }),
      ],
    },
    to: two,
  },
  {
    name: "sync-offer",
    message: {
      body: {
        kind: "sync-offer",
        members: [{ nodeId: one.nodeId, incarnation, status: "alive" }],
        records: [{ key: "admission", version: 1, hash: new Uint8Array(8) }],
      },
      updates: [],
    },
    to: undefined,
  },
  {
    name: "newcomer",
    message: { body: { kind: "sync-offer", members: [], records: [], isNewcomer: true }, updates: [] },
    to: undefined,
  },
  {
    name: "introduction",
    message: {
      body: INTRODUCTION,
      updates: [encodeUpdate({ kind: "alive", record, address: "[fe80::1]:8686" })],
    },
    to: two,
  },
];

describe("released wire format", () => {
  for (const { name, message, to } of messages) {
    it(`of ${name}`, () => {
      const sealing = new Sealing({
        identity: one,
        clusterId: CLUSTER_ID,
        ringKeys: [RING_KEY],
        bootCounter: 3,
      });
      const plain = encodeMessage(message);
      const sealed = sealing.seal(plain, to?.nodeId);
      const text = `plain ${toHex(plain)}\nsealed ${toHex(sealed)}\n`;
      const path = join(import.meta.dirname, "golden", `${name}.txt`);
      if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(path, text);
      const golden = readFileSync(path, "utf8");
      expect(text).to.equal(golden);
      expect(decodeMessage(fromHex(/^plain (.*)$/m.exec(golden)![1]!))).to.deep.equal(message);
    });
  }
});
