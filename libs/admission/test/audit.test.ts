import { nodeName } from "@cluster-os/identity";
import { expect } from "chai";
import * as fc from "fast-check";
import {
  auditHash,
  auditSubject,
  describeAuditEvent,
  mayHaveBeenServer,
  openAuditEntry,
  signAuditEntry,
  verifyAudit,
  type AuditEvent,
} from "../src/index.ts";
import { alice, authority, bob, carol, genesisOf } from "./support.ts";

const genesis = genesisOf();
const { clusterId } = genesis;
const source = { clusterId, authorityKey: authority.publicKey };
const events: readonly AuditEvent[] = [
  {
    kind: "genesis",
    founders: [alice.identity.nodeId, bob.identity.nodeId],
    servers: [alice.identity.nodeId],
  },
  { kind: "admission", nodeId: carol.identity.nodeId, index: 3 },
  { kind: "roles", epoch: 1, servers: [alice.identity.nodeId, carol.identity.nodeId] },
  { kind: "revocation", nodeId: bob.identity.nodeId, wasServer: true },
  { kind: "join-key", sequence: 1, id: "0123456789abcdef" },
  { kind: "ring-key", id: 2 },
];
const laterEvents: readonly AuditEvent[] = [
  { kind: "roles", epoch: 2, servers: [alice.identity.nodeId], cause: "demote: one is enough" },
  { kind: "authority", nodeId: carol.identity.nodeId, epoch: 1 },
  { kind: "step-down", nodeId: carol.identity.nodeId, epoch: 2, wish: "demote" },
  { kind: "step-down", nodeId: carol.identity.nodeId, epoch: 2, wish: "set-aside" },
  { kind: "removal", name: "n-aaaaaaaaaa", epoch: 2 },
  { kind: "renewal", nodeId: carol.identity.nodeId, at: 1_000 },
  { kind: "upgrade", nodeId: carol.identity.nodeId, version: "v1.35.4" },
];

function logOf(all: readonly AuditEvent[], signer = authority): Uint8Array[] {
  const log: Uint8Array[] = [];
  for (const [at, event] of all.entries()) {
    const previous = auditHash(log[at - 1] ?? genesis.bytes);
    log.push(
      signAuditEntry({ clusterId, sequence: at + 1, previous, at: 1_000 + at, by: "a test", event }, signer),
    );
  }
  return log;
}

describe("the audit log", () => {
  const log = logOf(events);

  it("verifies an unmodified log", () => {
    const result = verifyAudit(genesis, log, log.at(-1));
    expect(result.isWhole).to.equal(true);
    expect(result.entries.map(({ event }) => event)).to.deep.equal(events);
    expect(verifyAudit(genesis, []).isWhole).to.equal(true);
    expect(openAuditEntry(log[1]!, source).payload.sequence).to.equal(2);
  });

  it("stores every kind of event, with a distinct description and deduplication key", () => {
    const all = [...events, ...laterEvents];
    const result = verifyAudit(genesis, logOf(all));
    expect(result.entries.map(({ event }) => event)).to.deep.equal(all);
    expect(new Set(all.map(auditSubject)).size).to.equal(all.length);
    const words = all.map(describeAuditEvent);
    expect(new Set(words).size).to.equal(all.length);
    expect(words.join("\n")).not.to.match(/undefined|ed25519|object/);
    expect(words).to.include(
      `epoch 2: the servers are ${nodeName(alice.identity.nodeId)} (demote: one is enough)`,
    );
  });

  it("counts an initial server in an empty log, and every node in a log with a gap", () => {
    const empty = verifyAudit(genesis, []);
    expect(mayHaveBeenServer(alice.identity.nodeId, genesis, empty)).to.equal(true);
    expect(mayHaveBeenServer(carol.identity.nodeId, genesis, empty)).to.equal(false);
    const withGap = verifyAudit(genesis, [log[0], log[1], undefined, log[3]]);
    expect(mayHaveBeenServer(carol.identity.nodeId, genesis, withGap)).to.equal(true);
  });

  const other = logOf([...events.slice(0, 2), { kind: "ring-key", id: 9 }, ...events.slice(3)]);
  const forged = logOf(events, alice.identity);
  const flipped = new Uint8Array(log[3]!).with(40, 1);
  const table = [
    {
      name: "a missing entry",
      entries: [...log.slice(0, 2), undefined, ...log.slice(3)],
      at: 3,
      reason: "missing",
    },
    {
      name: "a removed entry",
      entries: log.toSpliced(2, 1),
      at: 3,
      reason: "claims to be entry 4",
    },
    {
      name: "a duplicated entry",
      entries: log.toSpliced(2, 0, log[1]!),
      at: 3,
      reason: "claims to be entry 2",
    },
    {
      name: "swapped entries",
      entries: log.with(1, log[2]!).with(2, log[1]!),
      at: 2,
      reason: "entry 3",
    },
    {
      name: "a rewritten entry",
      entries: log.with(2, other[2]!),
      at: 4,
      reason: "does not link to the previous entry",
    },
    {
      name: "an entry from another signer",
      entries: log.with(1, forged[1]!),
      at: 2,
      reason: "failed verification",
    },
    { name: "a flipped bit", entries: log.with(3, flipped), at: 4, reason: "failed verification" },
    {
      name: "malformed bytes",
      entries: log.with(0, Uint8Array.of(1, 2, 3)),
      at: 1,
      reason: "failed verification",
    },
    { name: "a truncated log", entries: log.slice(0, 4), at: 5, reason: "members know of entry 6" },
    {
      name: "a rewritten tail",
      entries: [...log.slice(0, 2), ...other.slice(2)],
      at: 6,
      reason: "a different entry with this number",
    },
  ];
  for (const { name, entries, at, reason } of table) {
    it(`reports the first broken entry: ${name}`, () => {
      const result = verifyAudit(genesis, entries, log.at(-1));
      if (result.isWhole) throw new Error("verification succeeded");
      expect(result.brokenAt).to.equal(at);
      expect(result.reason).to.include(reason);
    });
  }

  it("detects a change to any byte", async () => {
    const change = fc.record({
      entry: fc.nat(log.length - 1),
      place: fc.nat(1_000),
      by: fc.integer({ min: 1, max: 255 }),
    });
    await fc.assert(
      fc.property(change, ({ entry, place, by }) => {
        const bytes = log[entry]!;
        const at = place % bytes.length;
        const result = verifyAudit(genesis, log.with(entry, bytes.with(at, bytes[at]! ^ by)));
        expect(result.isWhole).to.equal(false);
        expect(!result.isWhole && result.brokenAt).to.equal(entry + 1);
      }),
      { numRuns: 100 },
    );
  });

  it("gives each decision one deduplication key", () => {
    expect(new Set(events.map(auditSubject)).size).to.equal(events.length);
    expect(auditSubject({ kind: "admission", nodeId: carol.identity.nodeId, index: 9 })).to.equal(
      auditSubject(events[1]!),
    );
  });
});
