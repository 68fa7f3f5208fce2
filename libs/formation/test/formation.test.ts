import { DEFAULT_FORMATION_CONFIG, scaledFormationConfig } from "../src/config.ts";
import { expect } from "chai";
import { openInitialMemberSecrets } from "@cluster-os/admission";
import { generateAgreementKey, generateIdentity, nodeIdOf, publicKeyOf } from "@cluster-os/identity";
import { compareText, seededRng } from "@cluster-os/std";
import { frame } from "../src/records/frame.ts";
import { openBeacon, signBeacon } from "../src/discovery/beacon.ts";
import { JoinKey } from "../src/admission/join-key.ts";
import { JoinKeys } from "../src/admission/join-keys.ts";
import { World, type TestNode } from "./support/world.ts";

const clustersOf = (nodes: readonly TestNode[]): Set<string | undefined> =>
  new Set(nodes.map(({ clusterId }) => clusterId));

describe("genesis", () => {
  it("creates one cluster from the expected nodes", () => {
    const world = new World();
    const nodes = [1, 2, 3].map(() => world.add({ expect: 3 }));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 7_000);
    expect(clustersOf(nodes).size).to.equal(1);
    const { payload } = nodes[0]!.formation.ledger!.genesis;
    expect(payload.founders.map(({ nodeId }) => nodeId)).to.deep.equal(
      nodes.map(({ nodeId }) => nodeId).sort(compareText),
    );
    expect(payload.founders.map(({ index }) => index)).to.deep.equal([1, 2, 3]);
    expect(payload.servers).to.have.length(3);
    expect(nodes.every(({ store }) => store.state.authoritySeed !== undefined)).to.equal(true);
  });

  it("respects the server limit, and gives the authority key only to servers", () => {
    const world = new World({ maxServers: 1 });
    const nodes = [1, 2, 3].map(() => world.add({ expect: 3 }));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 7_000);
    const { servers } = nodes[0]!.formation.ledger!.genesis.payload;
    expect(servers).to.have.length(1);
    const holders = nodes.filter(({ store }) => store.state.authoritySeed !== undefined);
    expect(holders.map(({ nodeId }) => nodeId)).to.deep.equal(servers);
  });

  it("spreads the servers over the initial members' configured zones", () => {
    const world = new World();
    const zones = ["a", "a", "a", "a", "b", "c"];
    const nodes = zones.map((zone) => world.add({ expect: 6, zone }));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 7_000);
    const { servers } = nodes[0]!.formation.ledger!.genesis.payload;
    const chosen = servers.map((server) => zones[nodes.findIndex(({ nodeId }) => nodeId === server)]);
    expect(chosen.sort()).to.deep.equal(["a", "b", "c"]);
  });

  it("keeps a beacon's zone out of the MAC, for versions that do not know the field", () => {
    const joinKey = new JoinKey(new Uint8Array(32).fill(1));
    const identity = generateIdentity(seededRng(1));
    const beacon = {
      wireguardKey: new Uint8Array(32),
      sealingKey: new Uint8Array(32),
      lanSubnets: [],
      instance: new Uint8Array(8),
      bootCounter: 1,
      sequence: 1,
      seenCount: 1,
    };
    const receivedBeacon = (zone?: string) => {
      const bytes = signBeacon({ ...beacon, ...(zone !== undefined && { zone }) }, identity, joinKey);
      return openBeacon(bytes, new JoinKeys(joinKey));
    };
    expect(receivedBeacon("a")).to.include({ zone: "a", keyRelation: "same-key" });
    expect(receivedBeacon("a").mac).to.deep.equal(receivedBeacon().mac);
  });

  describe("by a node that waits for admission when the cluster stops responding", () => {
    const waiting = () => {
      const world = new World();
      const member = world.add();
      world.runUntil(() => member.clusterId !== undefined, 90_000);
      const joiner = world.add();
      world.run(DEFAULT_FORMATION_CONFIG.aloneMs);
      expect(joiner.formation.stage).to.equal("applying");
      world.stop(member);
      return { world, member, joiner };
    };

    it("does not happen during a reboot of the only member", () => {
      const { world, member, joiner } = waiting();
      world.run(150_000);
      world.start(member);
      world.run(60_000);
      expect(joiner.clusterId).to.equal(undefined);
      expect(joiner.formation.stage).to.equal("applying");
    });

    it("happens once the cluster stays offline", () => {
      const { world, member, joiner } = waiting();
      world.runUntil(() => joiner.clusterId !== undefined, 240_000);
      expect(joiner.clusterId).not.to.equal(member.clusterId);
    });
  });

  it("waits for the expected number of nodes", () => {
    const world = new World();
    const nodes = [1, 2].map(() => world.add({ expect: 3 }));
    world.run(120_000);
    expect(clustersOf(nodes)).to.deep.equal(new Set([undefined]));
    expect(nodes[0]!.formation.candidateCount(world.now)).to.equal(2);
    expect(nodes[0]!.formation.stage).to.equal("searching");
  });

  it("uses the largest expected number", () => {
    const world = new World();
    const nodes = [world.add({ expect: 1 }), world.add({ expect: 3 })];
    // The first node would bootstrap alone if it did not see the second. Here they see each other from the
    // start.
    world.run(20_000);
    expect(nodes[1]!.clusterId).to.equal(undefined);
    expect(nodes[1]!.of("diagnostic").map(({ diagnostic }) => diagnostic.kind)).to.not.include("foreign-tag");
  });

  it("without expect, waits until the set of candidates is stable", () => {
    const world = new World();
    const nodes = [1, 2].map(() => world.add());
    world.run(9_000);
    expect(clustersOf(nodes)).to.deep.equal(new Set([undefined]));
    nodes.push(world.add());
    world.run(9_000);
    expect(clustersOf(nodes)).to.deep.equal(new Set([undefined]));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 10_000);
    expect(clustersOf(nodes).size).to.equal(1);
    expect(nodes[0]!.formation.ledger!.roster.entries()).to.have.length(3);
  });

  it("lets a single node bootstrap after a longer wait, with or without a join key", () => {
    for (const joinKey of [undefined, "none" as const]) {
      const world = new World();
      const node = world.add(joinKey ? { joinKey } : {});
      world.run(59_000);
      expect(node.clusterId).to.equal(undefined);
      world.run(2_000);
      expect(node.clusterId).to.not.equal(undefined);
    }
  });

  it("is never attempted by a node that requires a certain cluster", () => {
    for (const joinKey of [undefined, "none" as const]) {
      const world = new World();
      const node = world.add({ ...(joinKey && { joinKey }), requiredClusterId: "0".repeat(32) });
      world.run(130_000);
      expect(node.clusterId).to.equal(undefined);
    }
  });

  it("completes if the proposer dies midway, and the proposer catches up when it returns", () => {
    const world = new World();
    const nodes = [1, 2, 3].map(() => world.add({ expect: 3 }));
    const proposer = nodes.find((node) => nodes.every(({ nodeId }) => nodeId >= node.nodeId))!;
    const hasAccepted = ({ store }: TestNode): boolean => store.state.genesisBallot.accepted !== undefined;
    world.isLinked = (from, to) => to !== proposer || !hasAccepted(from);
    world.runUntil(() => nodes.filter((node) => node !== proposer).some(hasAccepted), 10_000);
    world.stop(proposer);
    world.isLinked = () => true;
    const others = nodes.filter((node) => node !== proposer);
    world.runUntil(() => others.every(({ clusterId }) => clusterId !== undefined), 30_000);
    world.start(proposer);
    world.runUntil(() => proposer.clusterId !== undefined, 10_000);
    expect(clustersOf(nodes).size).to.equal(1);
    expect(proposer.formation.ledger!.roster.isFounder(proposer.nodeId)).to.equal(true);
  });

  it("is not attempted by any number of nodes that find a cluster", () => {
    const world = new World();
    const initialMembers = [1, 2].map(() => world.add({ expect: 2 }));
    world.runUntil(() => initialMembers.every(({ clusterId }) => clusterId !== undefined), 10_000);
    const late = [1, 2, 3].map(() => world.add({ expect: 2 }));
    world.run(30_000);
    expect(clustersOf(late)).to.deep.equal(new Set([undefined]));
    expect(late.map(({ formation }) => formation.stage)).to.deep.equal(["applying", "applying", "applying"]);
  });

  it("gives each initial member only its own secrets", () => {
    const world = new World();
    const nodes = [1, 2].map(() => world.add({ expect: 2 }));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 10_000);
    const { genesis } = nodes[0]!.formation.ledger!;
    const [server, worker] = genesis.payload.founders.map(({ nodeId }) =>
      nodes.find((node) => node.nodeId === nodeId)!,
    );
    expect(openInitialMemberSecrets(genesis, server!.nodeId, server!.sealing).authoritySeed).to.not.equal(
      undefined,
    );
    expect(worker!.store.state.authoritySeed).to.equal(undefined);
    expect(() => openInitialMemberSecrets(genesis, server!.nodeId, worker!.sealing)).to.throw(
      "does not open",
    );
  });

  it("excludes nodes with another join key, and reports them once", () => {
    const world = new World();
    const own = [1, 2].map(() => world.add({ expect: 2 }));
    const foreign = world.add({ expect: 2, joinKey: new Uint8Array(32).fill(6) });
    world.run(30_000);
    expect(clustersOf(own).size).to.equal(1);
    expect(foreign.clusterId).to.equal(undefined);
    const named = own[0]!.of("diagnostic").filter(({ diagnostic }) => diagnostic.kind === "foreign-tag");
    expect(named).to.have.length(1);
    expect(named[0]!.diagnostic).to.deep.include({ nodeId: foreign.nodeId });
  });

  it("ignores a node that copied the tag", () => {
    const world = new World();
    const nodes = [1, 2].map(() => world.add({ expect: 3 }));
    const forger = world.add({ joinKey: new Uint8Array(32).fill(9) });
    world.stop(forger);
    const copied = new JoinKey(new Uint8Array(32).fill(9));
    Object.assign(copied, { tag: new JoinKey(new Uint8Array(32).fill(5)).tag });
    for (let sequence = 1; sequence < 40; sequence += 1) {
      const beacon = {
        wireguardKey: new Uint8Array(32),
        sealingKey: new Uint8Array(32),
        lanSubnets: [],
        instance: new Uint8Array(8),
      };
      const bytes = frame(
        signBeacon(
          { ...beacon, bootCounter: 1, sequence, seenCount: 50, expect: 1 },
          forger.identity,
          copied,
        ),
      );
      for (const node of nodes) world.feed(node, { kind: "datagram", from: forger.address, bytes });
      world.run(500);
    }
    expect(clustersOf(nodes)).to.deep.equal(new Set([undefined]));
    expect(nodes[0]!.formation.candidateCount(world.now)).to.equal(2);
  });

  it("does not happen if no address plan avoids the initial members' networks", () => {
    const world = new World();
    const everything = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"];
    const node = world.add({ expect: 1, lanSubnets: [...everything, "0.0.0.0/0"] });
    world.run(5_000);
    expect(node.clusterId).to.equal(undefined);
    expect(node.formation.diagnostics(world.now).map(({ kind }) => kind)).to.deep.equal(["no-address-plan"]);
  });
});

describe("a join request", () => {
  function cluster(world: World, count = 3): TestNode[] {
    const nodes = Array.from({ length: count }, () => world.add({ expect: count }));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 10_000);
    return nodes;
  }

  /** Makes the servers admit every joining node, as the app does with indexes from the API. */
  function admitAll(world: World, servers: readonly TestNode[]): void {
    const indexes = new Map<string, number>();
    for (const server of servers) {
      for (const { applicant } of server.of("application")) {
        if (!indexes.has(applicant.nodeId)) indexes.set(applicant.nodeId, 10 + indexes.size);
        world.feed(server, {
          kind: "admit",
          nodeId: applicant.nodeId,
          index: indexes.get(applicant.nodeId)!,
        });
      }
    }
  }

  it("is reported by a server, which responds once the node is admitted", () => {
    const world = new World();
    const members = cluster(world);
    const newcomer = world.add({ expect: 3 });
    world.runUntil(() => members.some((member) => member.of("application").length > 0), 10_000);
    expect(newcomer.formation.stage).to.equal("applying");
    const { applicant } = members.flatMap((member) => member.of("application"))[0]!;
    expect(applicant).to.deep.include({ nodeId: newcomer.nodeId, hasJoinKey: true });
    admitAll(world, members);
    world.runUntil(() => newcomer.clusterId !== undefined, 15_000);
    expect(newcomer.clusterId).to.equal(members[0]!.clusterId);
    expect(newcomer.formation.ledger!.roster.indexOf(newcomer.nodeId)).to.equal(10);
    expect(newcomer.store.state.authoritySeed).to.equal(undefined);
    expect(newcomer.store.state.ringKeys).to.deep.equal(members[0]!.store.state.ringKeys);
  });

  it("goes to the next cluster if the larger one does not respond", () => {
    const world = new World();
    const larger = cluster(world);
    world.isLinked = (from, to) => larger.includes(from) === larger.includes(to);
    const smaller = [1, 2].map(() => world.add({ expect: 2 }));
    world.runUntil(() => smaller.every(({ clusterId }) => clusterId !== undefined), 10_000);
    const newcomer = world.add({ expect: 3 });
    world.isLinked = (from, to) => larger.includes(from) === larger.includes(to) || to === newcomer;
    world.runUntil(() => smaller.some((member) => member.of("application").length > 0), 30_000);
    admitAll(world, smaller);
    world.runUntil(() => newcomer.clusterId !== undefined, 30_000);
    expect(newcomer.clusterId).to.equal(smaller[0]!.clusterId);
  });

  it("goes only to the required cluster", () => {
    const world = new World();
    const larger = cluster(world);
    const smaller = world.add({ expect: 1 });
    world.isLinked = (from, to) =>
      !([from, to].includes(smaller) && larger.some((one) => [from, to].includes(one)));
    world.runUntil(() => smaller.clusterId !== undefined, 70_000);
    const newcomer = world.add({ joinKey: "none", requiredClusterId: smaller.clusterId });
    world.run(30_000);
    expect(larger.flatMap((member) => member.of("application"))).to.deep.equal([]);
    expect(newcomer.formation.stage).to.equal("pending");
    admitAll(world, [smaller]);
    world.runUntil(() => newcomer.clusterId === smaller.clusterId, 30_000);
  });

  it("is relayed by a worker in both directions", () => {
    const world = new World();
    const members = cluster(world, 2);
    const server = members.find(({ store }) => store.state.authoritySeed)!;
    const worker = members.find((member) => member !== server)!;
    const newcomer = world.add({ expect: 2 });
    world.isLinked = (from, to) => ![from, to].includes(newcomer) || [from, to].includes(worker);
    world.runUntil(() => server.of("application").length > 0, 20_000);
    admitAll(world, [server]);
    world.runUntil(() => newcomer.clusterId !== undefined, 20_000);
    expect(newcomer.clusterId).to.equal(server.clusterId);
  });

  it("without a join key is marked as such, and succeeds after approval", () => {
    const world = new World();
    const members = cluster(world, 1);
    const newcomer = world.add({ joinKey: "none" });
    world.runUntil(() => members[0]!.of("application").length > 0, 20_000);
    expect(members[0]!.of("application")[0]!.applicant.hasJoinKey).to.equal(false);
    world.run(30_000);
    expect(newcomer.clusterId).to.equal(undefined);
    expect(newcomer.formation.stage).to.equal("pending");
    expect(newcomer.formation.diagnostics(world.now).map(({ kind }) => kind)).to.include("no-join-key");
    admitAll(world, members);
    world.runUntil(() => newcomer.clusterId !== undefined, 20_000);
  });

  it("from an admitted node that lost its state is handled by any member", () => {
    const world = new World();
    const members = cluster(world, 2);
    const worker = members.find(({ store }) => !store.state.authoritySeed)!;
    const newcomer = world.add({ expect: 2 });
    world.runUntil(() => members.some((member) => member.of("application").length > 0), 20_000);
    admitAll(world, members);
    world.runUntil(() => newcomer.clusterId !== undefined, 20_000);
    world.stop(newcomer);
    newcomer.disk = undefined;
    for (const member of members) if (member !== worker) world.stop(member);
    world.start(newcomer);
    expect(newcomer.clusterId).to.equal(undefined);
    world.runUntil(() => newcomer.clusterId !== undefined, 30_000);
    expect(newcomer.formation.ledger!.roster.indexOf(newcomer.nodeId)).to.equal(10);
  });

  it("from an initial member that lost its state restores its genesis secrets", () => {
    const world = new World();
    const members = cluster(world, 2);
    const server = members.find(({ store }) => store.state.authoritySeed)!;
    world.stop(server);
    server.disk = undefined;
    world.start(server);
    // Either the decision or the join response may arrive first.
    world.runUntil(() => server.clusterId !== undefined, 30_000);
    expect(server.store.state.authoritySeed).to.not.equal(undefined);
  });

  it("is not needed by a member that restarts", () => {
    const world = new World();
    const members = cluster(world);
    const [first] = members as [TestNode];
    const before = first.clusterId;
    world.stop(first);
    world.isLinked = () => false;
    first.effects.length = 0;
    world.start(first);
    expect(first.clusterId).to.equal(before);
    expect(first.of("admitted")).to.have.length(1);
  });

  it("goes only to members that have the join key", () => {
    const world = new World();
    const stranger = world.add({ joinKey: "none" });
    world.run(61_000);
    expect(stranger.clusterId).to.not.equal(undefined);
    const node = world.add({ expect: 2 });
    world.run(20_000);
    expect(node.formation.stage).to.equal("searching");
    expect(stranger.of("application")).to.have.length(0);
  });
});

describe("a cloned disk", () => {
  it("is reported by both copies and by other nodes, and does not count twice", () => {
    const world = new World();
    const nodes = [world.add({ expect: 3 }), world.add({ expect: 3, keysOf: 1 }), world.add({ expect: 3 })];
    world.run(20_000);
    expect(clustersOf(nodes)).to.deep.equal(new Set([undefined]));
    for (const node of nodes) {
      const named = node
        .of("diagnostic")
        .filter(({ diagnostic }) => diagnostic.kind === "duplicate-identity");
      expect(named, node.address).to.have.length(1);
      expect(named[0]!.diagnostic).to.deep.include({ nodeId: nodeIdOf(publicKeyOf(nodes[0]!.nodeId)) });
    }
  });

  it("is not confused with a restart", () => {
    const world = new World();
    const nodes = [world.add({ expect: 3 }), world.add({ expect: 3 })];
    for (let restart = 0; restart < 3; restart += 1) {
      world.run(5_000);
      world.stop(nodes[1]!);
      world.start(nodes[1]!);
    }
    world.run(20_000);
    expect(nodes.flatMap((node) => node.of("diagnostic"))).to.deep.equal([]);
  });
});

describe("an outsider", () => {
  const OUTSIDER = "10.9.9.9:8686";

  it("cannot prevent bootstrap by replaying beacons of earlier starts", () => {
    const world = new World();
    const nodes = [1, 2, 3].map(() => world.add({ expect: 3 }));
    const recorded = nodes.map((node) => node.of("multicast")[0]!.bytes);
    for (const node of nodes) world.stop(node);
    for (const node of nodes) world.start(node);
    for (let round = 0; round < 100; round += 1) {
      for (const [at, node] of nodes.entries())
        for (const bytes of recorded.toSpliced(at, 1))
          world.feed(node, { kind: "datagram", from: OUTSIDER, bytes });
      world.run(200);
    }
    const [bootstrapped] = [...clustersOf(nodes)];
    expect(bootstrapped).to.not.equal(undefined);
    expect(clustersOf(nodes).size).to.equal(1);
    expect(nodes.flatMap((node) => node.of("diagnostic"))).to.deep.equal([]);
    expect(nodes.flatMap((node) => node.of("send")).map(({ to }) => to)).to.not.include(OUTSIDER);
  });

  it("is not contacted when it claims membership in its own beacons", () => {
    const world = new World();
    const member = world.add({ expect: 1 });
    world.runUntil(() => member.clusterId !== undefined, 10_000);
    const keys = seededRng(9);
    const [identity, { publicKey }] = [generateIdentity(keys), generateAgreementKey(keys)];
    const beacon = (sequence: number) => ({
      ...{ clusterId: member.clusterId, wireguardKey: publicKey, sealingKey: publicKey, lanSubnets: [] },
      ...{ instance: new Uint8Array(8), bootCounter: 1, sequence, seenCount: 1 },
    });
    for (let port = 1; port <= 100; port += 1) {
      const bytes = frame(signBeacon(beacon(port), identity, new JoinKey(undefined)));
      world.feed(member, { kind: "datagram", from: `10.9.9.9:${port}`, bytes });
    }
    expect(member.of("meet")).to.deep.equal([]);
  });
});

describe("bootstrap epochs", () => {
  function bootstrapped(): { world: World; servers: TestNode[] } {
    const world = new World();
    const nodes = [1, 2, 3].map(() => world.add({ expect: 3 }));
    world.runUntil(() => nodes.every(({ clusterId }) => clusterId !== undefined), 10_000);
    const { servers } = nodes[0]!.formation.ledger!.genesis.payload;
    return {
      world,
      servers: servers.map((nodeId) => nodes.find((node) => node.nodeId === nodeId)!),
    };
  }
  const isEstablished = (node: TestNode): boolean => node.formation.ledger?.established !== undefined;

  it("start with the first server, and end once a majority has joined", () => {
    const { world, servers } = bootstrapped();
    for (const server of servers) {
      expect(server.of("epoch")).to.deep.equal([
        { kind: "epoch", epoch: 0, initialiser: servers[0]!.nodeId },
      ]);
    }
    world.feed(servers[0]!, { kind: "joined", epoch: 0 });
    world.run(5_000);
    expect(servers.some(isEstablished)).to.equal(false);
    world.feed(servers[2]!, { kind: "joined", epoch: 0 });
    world.runUntil(() => servers.every(isEstablished), 5_000);
    expect(servers[1]!.of("established")[0]!.established).to.deep.include({
      epoch: 0,
      initialiser: servers[0]!.nodeId,
    });
  });

  it("continue with another initializer if the first fails, and the first follows when it returns", () => {
    const { world, servers } = bootstrapped();
    const [first, second, third] = servers as [TestNode, TestNode, TestNode];
    world.stop(first);
    world.runUntil(() => second.formation.epoch?.epoch === 1 && third.formation.epoch?.epoch === 1, 30_000);
    expect(second.formation.epoch).to.deep.equal({ epoch: 1, initialiser: second.nodeId });
    world.start(first);
    world.feed(first, { kind: "joined", epoch: 0 });
    world.runUntil(() => first.formation.epoch?.epoch === 1, 10_000);
    for (const server of [second, third]) world.feed(server, { kind: "joined", epoch: 1 });
    world.runUntil(() => servers.every(isEstablished), 10_000);
    expect(first.of("established")[0]!.established).to.deep.include({ epoch: 1, initialiser: second.nodeId });
  });

  it("are not emitted again on a server that missed the established one", () => {
    const { world, servers } = bootstrapped();
    const [first, second, third] = servers as [TestNode, TestNode, TestNode];
    world.stop(first);
    world.runUntil(() => second.formation.epoch?.epoch === 1 && third.formation.epoch?.epoch === 1, 30_000);
    for (const server of [second, third]) world.feed(server, { kind: "joined", epoch: 1 });
    world.runUntil(() => isEstablished(second) && isEstablished(third), 10_000);
    world.start(first);
    // Deliver the records as gossip would. Servers of an established cluster no longer report epochs.
    for (const statement of [...second.of("publish"), ...third.of("publish")])
      first.formation.ledger!.learn(statement, world.now);
    world.feed(first, { kind: "wake" });
    const earlierEvents = first.of("epoch").length;

    world.stop(first);
    world.start(first);
    world.run(1_000);
    expect(first.of("epoch").slice(earlierEvents)).to.deep.equal([]);
    expect(first.of("established").at(-1)?.established).to.deep.include({ epoch: 1 });
  });

  it("are blocked by a server that has joined, which reports the problem", () => {
    const { world, servers } = bootstrapped();
    const [first, second, third] = servers as [TestNode, TestNode, TestNode];
    world.isLinked = (from, to) => from !== second || to !== first;
    world.feed(second, { kind: "joined", epoch: 0 });
    world.stop(first);
    world.run(60_000);
    expect(third.formation.epoch?.epoch).to.equal(0);
    expect(second.formation.diagnostics(world.now).map(({ kind }) => kind)).to.include("initialiser-lost");
  });

  it("never follow an established one", () => {
    const { world, servers } = bootstrapped();
    for (const server of servers.slice(0, 2)) world.feed(server, { kind: "joined", epoch: 0 });
    world.runUntil(() => servers.every(isEstablished), 5_000);
    world.stop(servers[0]!);
    world.run(60_000);
    expect(servers[1]!.formation.epoch?.epoch).to.equal(0);
  });

  it("are established by a single server alone", () => {
    const world = new World();
    const node = world.add({ expect: 1 });
    world.runUntil(() => node.clusterId !== undefined, 5_000);
    world.feed(node, { kind: "joined", epoch: 0 });
    expect(isEstablished(node)).to.equal(true);
  });
});

describe("timeout scale", () => {
  it("extends response timeouts, and changes nothing at 1", () => {
    expect(scaledFormationConfig(1)).to.deep.equal({});
    const scaled = { ...DEFAULT_FORMATION_CONFIG, ...scaledFormationConfig(10) };
    const { ballotTimeoutMs, beaconMs, applicationMs, applicationMaxMs } = scaled;
    expect(ballotTimeoutMs).to.equal(10 * DEFAULT_FORMATION_CONFIG.ballotTimeoutMs);
    expect(beaconMs).to.equal(DEFAULT_FORMATION_CONFIG.beaconMs);
    expect(applicationMaxMs).to.equal(2 * applicationMs);
    expect(scaledFormationConfig(2).applicationMaxMs).to.equal(DEFAULT_FORMATION_CONFIG.applicationMaxMs);
  });
});
