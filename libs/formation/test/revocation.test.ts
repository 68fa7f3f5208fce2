import { expect } from "chai";
import { sealRingKeys, openRevocation, signAdmission, signRevocation } from "@cluster-os/admission";
import { generateAgreementKey, generateIdentity, signingKeyFromSeed } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import { JoinKey } from "../src/admission/join-key.ts";
import { signNotice } from "../src/admission/notice.ts";
import { frame } from "../src/records/frame.ts";
import { signRingTransfer, signRingRequest } from "../src/keyring/ring-message.ts";
import { Lan, type ProtocolNode } from "./support/protocols.ts";
import { JOIN_KEY, TestNode, World } from "./support/world.ts";

const OLD_KEY = new JoinKey(JOIN_KEY).id;

function formed(count: number): { lan: Lan; nodes: ProtocolNode[] } {
  const lan = new Lan(count);
  const nodes = Array.from({ length: count }, () => lan.add());
  const isWhole = ({ protocol }: ProtocolNode): boolean =>
    protocol.members().filter(({ status }) => status === "alive").length === count;
  lan.runUntil(() => nodes.every(isWhole), 20_000);
  return { lan, nodes };
}

describe("a revocation among members", () => {
  const isGoneFor = (gone: ProtocolNode, nodes: readonly ProtocolNode[]): boolean =>
    nodes.every(
      ({ protocol }) =>
        !protocol.roster!.isAdmitted(gone.nodeId) &&
        !protocol.members().some(({ nodeId }) => nodeId === gone.nodeId),
    );
  const isIdle = ({ effects }: ProtocolNode, since: number): boolean =>
    effects.slice(since).every(({ kind }) => kind !== "send" && kind !== "multicast");

  it("removes the node everywhere within seconds, and the node stops sending permanently", () => {
    const { lan, nodes } = formed(3);
    const [server, gone, third] = nodes as [ProtocolNode, ProtocolNode, ProtocolNode];
    lan.feed(server, { kind: "revoke", nodeId: gone.nodeId });
    lan.runUntil(() => isGoneFor(gone, [server, third]) && gone.protocol.status.isRevoked, 5_000);
    expect(gone.of("diagnostic").map(({ diagnostic }) => diagnostic.kind)).to.deep.equal(["revoked"]);
    expect(gone.protocol.members()).to.deep.equal([]);
    const since = gone.effects.length;
    lan.run(20_000);
    expect(isIdle(gone, since)).to.equal(true);
    expect(isGoneFor(gone, [server, third])).to.equal(true);
  });

  it("survives a restart of all nodes", () => {
    const { lan, nodes } = formed(3);
    const [server, gone, third] = nodes as [ProtocolNode, ProtocolNode, ProtocolNode];
    lan.feed(server, { kind: "revoke", nodeId: gone.nodeId });
    lan.runUntil(() => isGoneFor(gone, [server, third]) && gone.protocol.status.isRevoked, 5_000);
    // Wait for the lazy write.
    lan.run(2_000);
    const epochs = gone.of("epoch").length;
    for (const node of nodes) node.start(lan.now);
    const since = gone.effects.length;
    lan.run(10_000);
    expect(isGoneFor(gone, [server, third])).to.equal(true);
    expect(gone.protocol.status.isRevoked).to.equal(true);
    expect(isIdle(gone, since)).to.equal(true);
    expect(gone.of("diagnostic")).to.have.length(2);
    expect(gone.of("epoch"), "a former server gets no epoch effect").to.have.length(epochs);
    expect(server.protocol.members().filter(({ status }) => status === "alive")).to.have.length(2);
  });

  it("reaches a node that was offline when it was revoked", () => {
    const { lan, nodes } = formed(3);
    const [server, gone] = nodes as [ProtocolNode, ProtocolNode];
    lan.nodes.splice(lan.nodes.indexOf(gone), 1);
    lan.feed(server, { kind: "revoke", nodeId: gone.nodeId });
    lan.run(10_000);
    gone.start(lan.now);
    lan.nodes.push(gone);
    lan.runUntil(() => gone.protocol.status.isRevoked, 60_000);
  });

  it("is the same record whichever server signs it", () => {
    const { lan, nodes } = formed(3);
    const [one, other, gone] = nodes as [ProtocolNode, ProtocolNode, ProtocolNode];
    const decision = { nodeId: gone.nodeId, revokedAt: 1_700_000_000_123, retiredJoinKeys: [OLD_KEY] };
    const recordOf = (node: ProtocolNode): Uint8Array => {
      lan.feed(node, { kind: "revoke", ...decision });
      return node.protocol.roster!.revocationOf(gone.nodeId)!;
    };
    const record = recordOf(one);
    expect(recordOf(other)).to.deep.equal(record);
    const { authorityKey } = one.protocol.genesis!.payload;
    const clusterId = one.protocol.status.clusterId!;
    expect(openRevocation(record, { clusterId, authorityKey }).payload).to.deep.equal({
      clusterId,
      ...decision,
    });
  });

  it("is accepted by the node only from a member, so a revoked server cannot revoke the others", () => {
    const { lan, nodes } = formed(3);
    const [server, gone, third] = nodes as [ProtocolNode, ProtocolNode, ProtocolNode];
    lan.feed(server, { kind: "revoke", nodeId: gone.nodeId });
    lan.runUntil(() => isGoneFor(gone, [server, third]), 5_000);
    // The revoked server still has the authority key, so it can sign anything.
    const { clusterId } = server.protocol.status;
    const authority = signingKeyFromSeed(server.protocol.authoritySeed!);
    const forged = signRevocation(
      { clusterId: clusterId!, nodeId: third.nodeId, revokedAt: 1, retiredJoinKeys: [] },
      authority,
    );
    const receiveFrom = ({ identity, address }: ProtocolNode): boolean => {
      const bytes = frame(signNotice(forged, identity));
      lan.feed(third, { kind: "datagram", from: address, bytes });
      return third.protocol.status.isRevoked;
    };
    expect(receiveFrom(gone)).to.equal(false);
    expect(third.of("diagnostic")).to.deep.equal([]);
    expect(receiveFrom(server)).to.equal(true);
  });

  describe("of a server that still has the authority key", () => {
    /** Returns what a thief of the key can create: an unknown identity and a valid admission record for it. */
    function stolen() {
      const { lan, nodes } = formed(3);
      const [server, gone, third] = nodes as [ProtocolNode, ProtocolNode, ProtocolNode];
      lan.feed(server, { kind: "revoke", nodeId: gone.nodeId });
      // Wait until the others have a newer gossip key.
      const isRotated = (): boolean => (third.protocol.status.ringKey?.held ?? 0) > 1;
      lan.runUntil(() => isGoneFor(gone, [server, third]) && isRotated(), 60_000);
      const clusterId = server.protocol.status.clusterId!;
      const authority = signingKeyFromSeed(server.protocol.authoritySeed!);
      const thief = generateIdentity(seededRng(666));
      const payload = { clusterId, nodeId: thief.nodeId, index: 77, admittedAt: 1 };
      return {
        lan,
        server,
        third,
        clusterId,
        authority,
        thief,
        admission: signAdmission(payload, authority),
      };
    }

    it("does not let a forged admission request gossip keys", () => {
      const { lan, third, clusterId, thief, admission } = stolen();
      const sealing = generateAgreementKey(seededRng(667));
      const since = third.effects.length;
      const request = { clusterId, to: third.nodeId, sealingKey: sealing.publicKey, newest: 1, admission };
      const bytes = frame(signRingRequest(request, thief));
      lan.feed(third, { kind: "datagram", from: "10.0.0.66:8686", bytes });
      expect(third.protocol.roster!.isAdmitted(thief.nodeId)).to.equal(false);
      const sent = third.effects
        .slice(since)
        .filter((one) => one.kind === "send" && one.to === "10.0.0.66:8686");
      expect(sent).to.deep.equal([]);
    });

    it("does not let a key transfer revoke another node", () => {
      const { lan, server, third, clusterId, authority, thief, admission } = stolen();
      const forged = signRevocation(
        { clusterId, nodeId: server.nodeId, revokedAt: 1, retiredJoinKeys: [] },
        authority,
      );
      const keys = [{ id: 1, key: new Uint8Array(32) }];
      const handing = { clusterId, keys, records: [], revocations: [forged], admission };
      const box = sealRingKeys(third.sealing.publicKey, handing, seededRng(668));
      const bytes = frame(signRingTransfer(box, thief));
      lan.feed(third, { kind: "datagram", from: "10.0.0.66:8686", bytes });
      expect(third.protocol.roster!.isAdmitted(server.nodeId)).to.equal(true);
      expect(third.protocol.roster!.isAdmitted(thief.nodeId)).to.equal(false);
    });
  });
});

describe("a new join key", () => {
  const NEW_KEY = new Uint8Array(32).fill(6);
  const decision = { sequence: 1, key: NEW_KEY, retired: [OLD_KEY], createdAt: 5 };

  it("reaches every member and survives restarts, and the newest wins", () => {
    const { lan, nodes } = formed(3);
    const [server] = nodes as [ProtocolNode];
    const isKnown = (id: string): boolean => nodes.every(({ protocol }) => protocol.joinKeyIds.join() === id);
    expect(isKnown(OLD_KEY)).to.equal(true);
    lan.feed(server, { kind: "join-key", ...decision });
    lan.runUntil(() => isKnown(new JoinKey(NEW_KEY).id), 5_000);
    const newer = { ...decision, sequence: 2, key: new Uint8Array(32).fill(7) };
    lan.feed(server, { kind: "join-key", ...newer });
    lan.feed(server, { kind: "join-key", ...decision });
    lan.runUntil(() => isKnown(new JoinKey(newer.key).id), 5_000);
    lan.run(2_000);
    for (const node of nodes) node.start(lan.now);
    lan.run(100);
    expect(isKnown(new JoinKey(newer.key).id)).to.equal(true);
  });

  const keys = [
    { name: "the new key is admitted automatically", joinKey: NEW_KEY, hasJoinKey: true },
    { name: "the old key needs approval", joinKey: JOIN_KEY, hasJoinKey: false },
  ];
  for (const { name, joinKey, hasJoinKey } of keys) {
    it(`${name}, and the response uses the node's own key`, () => {
      const world = new World();
      const server = world.add({ expect: 1 });
      world.runUntil(() => server.clusterId !== undefined, 10_000);
      const { joinKey: registry } = server.formation.ledger!;
      registry.learn(registry.sign(decision)!);
      const newcomer = world.add({ joinKey });
      world.runUntil(() => server.of("application").length > 0, 20_000);
      expect(server.of("application")[0]!.applicant).to.deep.include({ nodeId: newcomer.nodeId, hasJoinKey });
      world.feed(server, { kind: "admit", nodeId: newcomer.nodeId, index: 10 });
      world.runUntil(() => newcomer.clusterId !== undefined, 20_000);
    });
  }
});

describe("a join request after a revocation", () => {
  function cluster(world: World): TestNode {
    const server = world.add({ expect: 1 });
    world.runUntil(() => server.clusterId !== undefined, 10_000);
    return server;
  }

  it("from the revoked identity gets no response, even with wiped state", () => {
    const world = new World();
    const server = cluster(world);
    const newcomer = world.add();
    world.runUntil(() => server.of("application").length > 0, 20_000);
    world.feed(server, { kind: "revoke", nodeId: newcomer.nodeId });
    world.feed(server, { kind: "admit", nodeId: newcomer.nodeId, index: 10 });
    world.run(30_000);
    expect(newcomer.clusterId).to.equal(undefined);
  });

  const joiners = [
    { name: "that was retired needs approval", retiredJoinKeys: [OLD_KEY], hasJoinKey: false },
    { name: "that was not retired is admitted automatically", retiredJoinKeys: [], hasJoinKey: true },
  ];
  for (const { name, retiredJoinKeys, hasJoinKey } of joiners) {
    it(`with a join key ${name}`, () => {
      const world = new World();
      const server = cluster(world);
      const stranger = new TestNode(99, {});
      world.feed(server, { kind: "revoke", nodeId: stranger.nodeId, retiredJoinKeys });
      const newcomer = world.add();
      world.runUntil(() => server.of("application").length > 0, 20_000);
      expect(server.of("application")[0]!.applicant).to.deep.include({
        nodeId: newcomer.nodeId,
        hasJoinKey,
      });
      // Approval admits it in either case.
      world.feed(server, { kind: "admit", nodeId: newcomer.nodeId, index: 10 });
      world.runUntil(() => newcomer.clusterId !== undefined, 20_000);
    });
  }
});
