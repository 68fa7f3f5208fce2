import { expect } from "chai";
import { signingKeyFromSeed } from "@cluster-os/identity";
import { utf8 } from "@cluster-os/std";
import { NodeStateError } from "../src/index.ts";
import { description, Lan, type ProtocolNode } from "./support/protocols.ts";

function formed(count: number): { lan: Lan; nodes: ProtocolNode[] } {
  const lan = new Lan(count);
  const nodes = Array.from({ length: count }, () => lan.add());
  lan.runUntil(() => nodes.every((node) => seesAll(node, count)), 20_000);
  return { lan, nodes };
}

function seesAll({ protocol }: ProtocolNode, count: number): boolean {
  return protocol.members().filter(({ status }) => status === "alive").length === count;
}

describe("node protocol", () => {
  it("goes from power-on to members that see each other", () => {
    const { nodes } = formed(3);
    const [first] = nodes as [ProtocolNode];
    expect(nodes.map((node) => node.of("admitted"))).to.satisfy((all: unknown[][]) =>
      all.every(({ length }) => length === 1),
    );
    expect(first.protocol.status).to.deep.include({
      lifecycle: "converge",
      isFounder: true,
      isServer: true,
      hasAuthorityKey: true,
    });
    expect(first.protocol.status.clusterId).to.match(/^[0-9a-f]{32}$/);
    expect(first.protocol.members().map(({ description: own }) => own?.lifecycle)).to.include("converge");
    expect(nodes.map(({ protocol }) => protocol.status.index).sort()).to.deep.equal([1, 2, 3]);
  });

  it("reports the stages init, join, converge, serve and reconfigure", () => {
    const lan = new Lan(1);
    const node = lan.add();
    const seen = [node.protocol.status.lifecycle];
    lan.feed(node, { kind: "wake" });
    seen.push(node.protocol.status.lifecycle);
    lan.runUntil(() => node.protocol.genesis !== undefined);
    for (const state of ["none", "ready", "upgrading", "ready"]) {
      seen.push(node.protocol.status.lifecycle);
      lan.feed(node, { kind: "describe", description: description(state) });
    }
    seen.push(node.protocol.status.lifecycle);
    expect(seen).to.deep.equal(["init", "join", "converge", "converge", "serve", "reconfigure", "serve"]);
  });

  it("persists before any other effect of a step", () => {
    const { lan, nodes } = formed(3);
    expect(lan.latePersists).to.equal(0);
    expect(nodes.every((node) => node.effects[0]?.kind === "persist")).to.equal(true);
  });

  it("rejoins after a restart using only stored addresses", () => {
    const { lan, nodes } = formed(3);
    const [node] = nodes as [ProtocolNode];
    lan.run(2_000);
    lan.hasMulticast = false;
    const before = node.protocol.status;
    node.effects = [];
    node.start(lan.now);
    lan.feed(node, { kind: "wake" });
    expect(node.of("admitted")).to.have.length(1);
    expect(node.of("epoch")).to.deep.equal([
      { kind: "epoch", epoch: 0, initialiser: before.epoch?.initialiser },
    ]);
    lan.runUntil(() => seesAll(node, 3), 15_000);
    expect(node.protocol.status).to.deep.include({ clusterId: before.clusterId, index: before.index });
  });

  it("reconnects two halves after a common restart using only stored addresses", () => {
    const { lan, nodes } = formed(4);
    lan.run(2_000);
    lan.hasMulticast = false;
    const sideOf = (node: ProtocolNode): number => nodes.indexOf(node) % 2;
    lan.isReached = (from, to) => sideOf(from) === sideOf(to);
    for (const node of nodes) node.start(lan.now);
    for (const node of nodes) lan.feed(node, { kind: "wake" });
    // Wait until long after each node has found the other one in its half.
    lan.run(40_000);
    expect(nodes.map((node) => seesAll(node, 2))).to.deep.equal([true, true, true, true]);
    lan.isReached = () => true;
    lan.runUntil(() => nodes.every((node) => seesAll(node, 4)), 45_000);
  });

  it("finds other nodes through one seed if multicast is filtered from the start", () => {
    const lan = new Lan(3);
    lan.hasMulticast = false;
    const meeting = lan.add();
    const seeds = [meeting.address];
    const initialMembers = [meeting, lan.add({ seeds }), lan.add({ seeds })];
    lan.runUntil(() => initialMembers.every((node) => seesAll(node, 3)), 20_000);
    const late = lan.add({ seeds });
    const server = initialMembers.find(({ protocol }) => protocol.authoritySeed !== undefined)!;
    lan.runUntil(() => server.of("application").length > 0, 10_000);
    lan.feed(server, { kind: "admit", nodeId: late.nodeId, index: 7 });
    lan.runUntil(() => lan.nodes.every((node) => seesAll(node, 4)), 20_000);
  });

  it("knows the members' hosts immediately after a restart", () => {
    const { lan, nodes } = formed(2);
    const [node, other] = nodes as [ProtocolNode, ProtocolNode];
    lan.run(2_000);
    const isKnown = (): readonly boolean[] =>
      ["10.0.0.2", "10.0.0.9"].map((host) => node.protocol.isMemberAt(host));
    expect(other.address).to.equal("10.0.0.2:8686");
    expect(isKnown()).to.deep.equal([true, false]);
    node.start(lan.now);
    expect(isKnown()).to.deep.equal([true, false]);
  });

  it("rejects irrelevant messages by their first bytes", () => {
    const { lan, nodes } = formed(2);
    const [node] = nodes as [ProtocolNode];
    const received: Uint8Array[] = [];
    lan.onSend = (bytes) => received.push(bytes.subarray(0, 128));
    lan.run(10_000);
    const stranger = new Lan(3).add();
    lan.feed(stranger, { kind: "wake" });
    const rejectedBy = ({ protocol }: ProtocolNode): ReadonlySet<number | undefined> =>
      new Set(received.filter((start) => protocol.refuses(start)).map(([kind]) => kind));
    expect(rejectedBy(node)).to.deep.equal(new Set());
    expect(rejectedBy(stranger), "gossip means nothing to it").to.deep.equal(new Set([2]));
    for (const start of [new Uint8Array(128), new Uint8Array(128).fill(1), new Uint8Array(128).fill(2)])
      expect(node.protocol.refuses(start)).to.equal(true);
  });

  it("never reuses a boot counter", () => {
    const lan = new Lan(2);
    const node = lan.add();
    const counters = [1, 2, 3].map(() => {
      node.start(lan.now);
      lan.feed(node, { kind: "wake" });
      return node.disk;
    });
    expect(new Set(counters.map((disk) => Buffer.from(disk!).toString("hex"))).size).to.equal(3);
  });

  it("rejects a damaged state instead of forgetting its promises", () => {
    const lan = new Lan(2);
    const node = lan.add();
    lan.feed(node, { kind: "wake" });
    node.disk = node.disk!.subarray(0, -1);
    expect(() => node.start(lan.now)).to.throw(NodeStateError, "damaged");
  });

  it("admits a late node, which all members then see under its index", () => {
    const { lan, nodes } = formed(2);
    const late = lan.add();
    const server = nodes.find(({ protocol }) => protocol.authoritySeed !== undefined)!;
    lan.runUntil(() => server.of("application").length > 0, 20_000);
    lan.feed(server, { kind: "admit", nodeId: late.nodeId, index: 7 });
    lan.runUntil(() => [...nodes, late].every((node) => seesAll(node, 3)), 30_000);
    expect(late.protocol.status).to.deep.include({
      index: 7,
      isFounder: false,
      isServer: false,
      hasAuthorityKey: false,
    });
    expect(nodes[0]!.protocol.roster!.indexOf(late.nodeId)).to.equal(7);
  });

  it("gossips the established record to all once a majority has joined", () => {
    const { lan, nodes } = formed(3);
    for (const node of nodes.slice(0, 2)) lan.feed(node, { kind: "joined", epoch: 0 });
    lan.runUntil(() => nodes.every((node) => node.of("established").length === 1), 20_000);
    expect(nodes[2]!.protocol.facts().has("established")).to.equal(true);
    expect(nodes[2]!.protocol.status.established?.epoch).to.equal(0);
  });

  it("delivers the app's messages and hides formation's own", () => {
    const { lan, nodes } = formed(2);
    const [one, other] = nodes as [ProtocolNode, ProtocolNode];
    lan.feed(one, { kind: "send-message", to: other.nodeId, topic: "greeting", body: utf8("hello") });
    lan.run(3_000);
    expect(other.of("message")).to.deep.equal([
      { kind: "message", from: one.nodeId, topic: "greeting", body: utf8("hello") },
    ]);
  });

  it("accepts only the cluster's own authority key", () => {
    const { lan, nodes } = formed(2);
    const server = nodes.find(({ protocol }) => protocol.authoritySeed !== undefined)!;
    const worker = nodes.find((node) => node !== server)!;
    lan.feed(worker, { kind: "authority", seed: new Uint8Array(32).fill(1) });
    expect(worker.protocol.authoritySeed).to.equal(undefined);
    lan.feed(worker, { kind: "authority", seed: server.protocol.authoritySeed! });
    expect(signingKeyFromSeed(worker.protocol.authoritySeed!).publicKey).to.deep.equal(
      worker.protocol.genesis!.payload.authorityKey,
    );
  });
});

describe("wall clocks", () => {
  const HOUR_MS = 3_600_000;
  /** Bootstraps three nodes, admits a fourth and restarts one. Returns the time at which each step finished. */
  function run(aheadMs: readonly [number, number, number, number]): readonly number[] {
    const lan = new Lan(3);
    const nodes = aheadMs.slice(0, 3).map((clockAheadMs) => lan.add({ clockAheadMs }));
    lan.runUntil(() => nodes.every((node) => seesAll(node, 3)), 20_000);
    const formedAt = lan.now;
    const late = lan.add({ clockAheadMs: aheadMs[3] });
    const server = nodes.find(({ protocol }) => protocol.authoritySeed !== undefined)!;
    lan.runUntil(() => server.of("application").length > 0, 20_000);
    lan.feed(server, { kind: "admit", nodeId: late.nodeId, index: 4 });
    lan.runUntil(() => [...nodes, late].every((node) => seesAll(node, 4)), 30_000);
    const admittedAt = lan.now;
    const [first] = nodes as [ProtocolNode];
    first.start(lan.now);
    lan.feed(first, { kind: "wake" });
    lan.runUntil(() => seesAll(first, 4), 20_000);
    return [formedAt, admittedAt, lan.now];
  }

  it("affect nothing, even if they differ by an hour or by decades", () => {
    const inStep = run([0, 0, 0, 0]);
    expect(run([HOUR_MS, 0, -HOUR_MS, HOUR_MS])).to.deep.equal(inStep);
    expect(run([-1_699_999_990_000, 0, 40 * 365 * 24 * HOUR_MS, -HOUR_MS])).to.deep.equal(inStep);
  });
});

describe("discovery counters", () => {
  it("count garbage and other clusters' messages, which are rejected first", () => {
    const { lan, nodes } = formed(2);
    const [node, other] = nodes as [ProtocolNode, ProtocolNode];
    const before = node.protocol.counters();
    let bytes: Uint8Array = new Uint8Array();
    lan.onSend = (sent, from) => {
      if (from === other && sent[0] === 2) bytes = sent;
    };
    lan.run(2_000);
    const foreign = Uint8Array.from(bytes, (byte, at) => (at === 3 ? byte ^ 1 : byte));
    for (const one of [foreign, bytes.subarray(0, 100), foreign]) {
      const effects = node.protocol.step({ kind: "datagram", from: "x:1", bytes: one }, lan.now + 60_000);
      expect(effects, "not even what is due by then").to.deep.equal([]);
    }
    const after = node.protocol.counters();
    expect(after["membership.foreign"]).to.equal((before["membership.foreign"] ?? 0) + 2);
    expect(after["membership.malformed"]).to.equal((before["membership.malformed"] ?? 0) + 1);
  });

  it("count received and rejected messages per component", () => {
    const { lan, nodes } = formed(2);
    const [node] = nodes as [ProtocolNode];
    const before = node.protocol.counters();
    expect(before["formation.heard"]).to.be.greaterThan(0);
    expect(before["formation.sent"]).to.be.greaterThan(0);
    expect(before["membership.accepted"]).to.be.greaterThan(0);
    expect(node.protocol.status.discovery).to.deep.include({
      beaconsHeard: before["formation.heard"],
      unheardBy: 0,
    });
    for (const kind of [1, 2]) lan.feed(node, { kind: "datagram", from: "x:1", bytes: garbage(kind) });
    const after = node.protocol.counters();
    expect(after["formation.refused"]).to.equal((before["formation.refused"] ?? 0) + 1);
    expect(after["membership.malformed"]).to.equal((before["membership.malformed"] ?? 0) + 1);
  });
});

/** Returns a malformed beacon. The first byte selects formation or membership. */
function garbage(kind: number): Uint8Array {
  return Uint8Array.of(kind, 0x85, 0x66, ...utf8("beacon"), 0xff);
}
