import { expect } from "chai";
import { generateAgreementKey, NodeId, RecordError, SealError, signRecord } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import {
  AdmissionError,
  clusterIdOf,
  GenesisPayload,
  openInitialMemberSecrets,
  openGenesis,
} from "../src/index.ts";
import { alice, authority, bob, carol, genesisOf, rng } from "./support.ts";

const GENESIS = { name: "genesis", version: 1, payload: GenesisPayload };
const smallOrder = NodeId.parse(`ed25519:01${"00".repeat(31)}`);

describe("genesis record", () => {
  it("round-trips, and its hash is the cluster ID", () => {
    const genesis = genesisOf();
    const opened = openGenesis(genesis.bytes);
    expect(opened.payload.founders).to.deep.equal([alice.initialMember, bob.initialMember]);
    expect(opened.clusterId)
      .to.equal(clusterIdOf(genesis.bytes))
      .and.to.match(/^[0-9a-f]{32}$/);
    expect(genesisOf({ createdAt: 1 }).clusterId).to.not.equal(opened.clusterId);
  });

  it("gives the gossip key to every initial member and the authority key only to servers", () => {
    const genesis = genesisOf();
    const ringKey = { id: 1, key: new Uint8Array(32).fill(7) };
    expect(openInitialMemberSecrets(genesis, alice.identity.nodeId, alice.sealing)).to.deep.equal({
      ringKey,
      authoritySeed: authority.seed,
    });
    expect(openInitialMemberSecrets(genesis, bob.identity.nodeId, bob.sealing)).to.deep.equal({ ringKey });
  });

  it("does not reveal its secrets to other nodes", () => {
    const genesis = genesisOf();
    expect(() => openInitialMemberSecrets(genesis, alice.identity.nodeId, bob.sealing)).to.throw(SealError);
    expect(() => openInitialMemberSecrets(genesis, carol.identity.nodeId, carol.sealing)).to.throw(
      AdmissionError,
      "not an initial member",
    );
  });

  const good = genesisOf().payload;
  const rejected: readonly { name: string; payload: GenesisPayload; reason: string }[] = [
    {
      name: "an initial member twice",
      payload: { ...good, founders: [alice.initialMember, { ...alice.initialMember, index: 2 }] },
      reason: "twice",
    },
    {
      name: "an index twice",
      payload: { ...good, founders: [alice.initialMember, { ...bob.initialMember, index: 1 }] },
      reason: "one index",
    },
    {
      name: "a server twice",
      payload: { ...good, servers: [alice.initialMember.nodeId, alice.initialMember.nodeId] },
      reason: "server twice",
    },
    {
      name: "a server that is not an initial member",
      payload: { ...good, servers: [carol.initialMember.nodeId] },
      reason: "not an initial member",
    },
    { name: "an initial member without secrets", payload: { ...good, secrets: {} }, reason: "no secrets" },
    {
      name: "an initial member whose key is of small order",
      payload: { ...good, founders: [{ ...alice.initialMember, nodeId: smallOrder }] },
      reason: "small order",
    },
    {
      name: "an authority that did not sign it",
      payload: { ...good, authorityKey: bob.identity.publicKey },
      reason: "authority key",
    },
  ];
  for (const { name, payload, reason } of rejected) {
    it(`rejects ${name}`, () => {
      expect(() => openGenesis(signRecord(GENESIS, payload, authority))).to.throw(AdmissionError, reason);
    });
  }

  it("rejects a malformed or altered record", () => {
    expect(() => openGenesis(signRecord(GENESIS, { ...good, founders: [] }, authority))).to.throw(
      RecordError,
      "malformed",
    );
    const altered = Uint8Array.from(genesisOf().bytes);
    altered[200] = (altered[200] as number) ^ 1;
    expect(() => openGenesis(altered)).to.throw(RecordError);
  });

  it("works with any sealing key of an initial member", () => {
    const sealing = generateAgreementKey(seededRng(5));
    const initialMember = { ...carol.initialMember, sealingKey: sealing.publicKey };
    const genesis = genesisOf({ founders: [initialMember], servers: [initialMember.nodeId], rng });
    expect(openInitialMemberSecrets(genesis, initialMember.nodeId, sealing).authoritySeed).to.deep.equal(
      authority.seed,
    );
  });
});
