import { signDissolution, signClusterReport } from "@cluster-os/admission";
import { signingKeyFromSeed } from "@cluster-os/identity";
import { expect } from "chai";
import { frame } from "../src/records/frame.ts";
import { JoinKey, joinKeyId } from "../src/admission/join-key.ts";
import { signReportEnvelope } from "../src/merge/report-envelope.ts";
import { signDissolutionNotice } from "../src/admission/notice.ts";
import { Lan, type ProtocolNode } from "./support/protocols.ts";
import { JOIN_KEY } from "./support/world.ts";

const EMPTY = { isInUse: false, nodes: 2 };

interface Met {
  readonly lan: Lan;
  readonly left: ProtocolNode[];
  readonly right: ProtocolNode[];
}

/** Returns two clusters of two nodes each that formed separately and now see each other. */
function met({ hasMulticast = true, seeds = [] as readonly string[], leftKey = JOIN_KEY } = {}): Met {
  const lan = new Lan(2);
  lan.hasMulticast = hasMulticast;
  const left = [1, 2].map(() => lan.add({ seeds, joinKey: leftKey }));
  const right = [3, 4].map(() => lan.add({ seeds }));
  lan.isReached = (from, to) => left.includes(from) === left.includes(to);
  lan.runUntil(() => lan.nodes.every(seesBoth), 20_000);
  if (leftKey !== JOIN_KEY) {
    const rotation = { sequence: 1, key: JOIN_KEY, retired: [joinKeyId(leftKey)], createdAt: 1 };
    lan.feed(serverOf(left), { kind: "join-key", ...rotation });
    lan.run(5_000);
  }
  lan.isReached = () => true;
  lan.runUntil(() => lan.nodes.every(({ protocol }) => protocol.otherClusters.length === 1), 20_000);
  return { lan, left, right };
}

function seesBoth({ protocol }: ProtocolNode): boolean {
  return protocol.members().filter(({ status }) => status === "alive").length === 2;
}

const clusterOf = ({ protocol }: ProtocolNode): string | undefined => protocol.status.clusterId;
const hasMerged = ({ protocol }: ProtocolNode): boolean =>
  protocol.status.diagnostics.some(({ kind }) => kind === "dissolved");
const serverOf = (nodes: readonly ProtocolNode[]): ProtocolNode =>
  nodes.find(({ protocol }) => protocol.authoritySeed !== undefined)!;

/** Does what the app and systemd do after a node has stopped its work: forget the cluster and restart. */
function forgetAndRestart(lan: Lan, node: ProtocolNode): void {
  lan.feed(node, { kind: "forget-cluster" });
  expect(lan.feed(node, { kind: "wake" }), "after forget-cluster").to.deep.equal([]);
  node.start(lan.now);
}

/** Makes the servers admit every joining node. */
function admitAll(lan: Lan, servers: readonly ProtocolNode[]): void {
  for (const server of servers)
    for (const { applicant } of server.of("application"))
      if (server.protocol.roster?.isAdmitted(applicant.nodeId) === false)
        lan.feed(server, {
          kind: "admit",
          nodeId: applicant.nodeId,
          index: 3 + lan.nodes.findIndex(({ nodeId }) => nodeId === applicant.nodeId),
        });
}

describe("two clusters that meet", () => {
  it("receive each other's status reports, which expire", () => {
    const { lan, left, right } = met();
    const [sender, receiver] = [serverOf(left), serverOf(right)];
    const receivedReport = () => receiver.protocol.otherClusters[0]?.standing;
    expect(receivedReport()).to.equal(undefined);
    lan.feed(sender, { kind: "standing", standing: EMPTY });
    lan.runUntil(() => receivedReport() !== undefined, 5_000);
    expect(receivedReport()).to.deep.equal({ clusterId: clusterOf(sender), ...EMPTY });
    lan.runUntil(() => receivedReport() === undefined, 30_000);
    expect(receiver.protocol.otherClusters).to.deep.equal([{ clusterId: clusterOf(sender) }]);
  });

  it("exchange reports without multicast, through seeds that were unreachable during bootstrap", () => {
    const { lan, left, right } = met({ hasMulticast: false, seeds: ["10.0.0.1:8686", "10.0.0.3:8686"] });
    const [sender, receiver] = [serverOf(left), serverOf(right)];
    lan.feed(sender, { kind: "standing", standing: EMPTY });
    lan.runUntil(() => receiver.protocol.otherClusters[0]?.standing !== undefined, 5_000);
  });

  it("reject reports with another join key or another cluster's signature", () => {
    const { lan, left, right } = met();
    const [sender, receiver] = [serverOf(left), serverOf(right)];
    const key = signingKeyFromSeed(sender.protocol.authoritySeed!);
    const genuine = signClusterReport(sender.protocol.genesis!, EMPTY, key);
    const forged = signClusterReport(
      sender.protocol.genesis!,
      EMPTY,
      signingKeyFromSeed(receiver.protocol.authoritySeed!),
    );
    const sendReport = (standing: Uint8Array, joinKey: Uint8Array) => {
      const bytes = frame(signReportEnvelope(standing, sender.identity, new JoinKey(joinKey))!);
      lan.feed(receiver, { kind: "datagram", from: sender.address, bytes });
      return receiver.protocol.otherClusters[0]?.standing;
    };
    expect(sendReport(genuine, new Uint8Array(32).fill(9))).to.equal(undefined);
    expect(sendReport(forged, JOIN_KEY)).to.equal(undefined);
    expect(sendReport(genuine, JOIN_KEY)).to.deep.include(EMPTY);
  });
});

describe("a cluster that merges into another", () => {
  it("loses all its members to the other cluster, and they bootstrap no new one", () => {
    const { lan, left, right } = met();
    const home = clusterOf(right[0]!)!;
    const former = clusterOf(left[0]!)!;
    lan.feed(serverOf(left), { kind: "dissolve", into: home, wasUnused: true });
    lan.runUntil(() => left.every(hasMerged), 5_000);
    for (const { protocol } of left)
      expect(protocol.dissolutions[0]).to.include({ clusterId: protocol.status.clusterId, wasUnused: true });
    // One at a time, to show that a remaining member does not bring the first one back.
    for (const node of left) {
      forgetAndRestart(lan, node);
      lan.run(5_000);
      expect(clusterOf(node)).to.equal(undefined);
    }
    lan.runUntil(() => {
      admitAll(lan, right);
      return lan.nodes.every((node) => clusterOf(node) === home);
    }, 30_000);
    // The record is needed for the audit log and for members that return late.
    lan.runUntil(() => right.every(({ protocol }) => protocol.dissolutions.length === 1), 10_000);
    expect(right[0]!.protocol.dissolutions[0]).to.include({ clusterId: former, into: home });
    expect(lan.latePersists).to.equal(0);
  });

  it("lets nodes with a retired join key in their config file move with the current one", () => {
    const { lan, left, right } = met({ leftKey: new Uint8Array(32).fill(6) });
    const home = clusterOf(right[0]!)!;
    lan.feed(serverOf(left), { kind: "dissolve", into: home });
    lan.runUntil(() => left.every(hasMerged), 5_000);
    for (const node of left) forgetAndRestart(lan, node);
    lan.runUntil(() => {
      admitAll(lan, right);
      return lan.nodes.every((node) => clusterOf(node) === home);
    }, 30_000);
  });

  it("is also left by a member that was offline at the time", () => {
    const { lan, left, right } = met();
    const [server, late] = [serverOf(left), left.find((node) => node !== serverOf(left))!];
    const home = clusterOf(right[0]!)!;
    lan.nodes.splice(lan.nodes.indexOf(late), 1);
    lan.feed(server, { kind: "dissolve", into: home });
    forgetAndRestart(lan, server);
    lan.runUntil(() => {
      admitAll(lan, right);
      return clusterOf(server) === home;
    }, 30_000);
    late.start(lan.now);
    lan.nodes.push(late);
    lan.runUntil(() => hasMerged(late), 30_000);
    // After a restart at this point, it resumes stopping its work and does not participate.
    late.start(lan.now);
    late.effects = [];
    lan.run(1_000);
    expect(hasMerged(late)).to.equal(true);
    expect(late.of("admitted")).to.deep.equal([]);
    forgetAndRestart(lan, late);
    lan.runUntil(() => {
      admitAll(lan, right);
      return clusterOf(late) === home;
    }, 30_000);
  });

  it("never has its nodes bootstrap a cluster, even with willing candidates", () => {
    const { lan, left, right } = met();
    lan.feed(serverOf(left), { kind: "dissolve", into: clusterOf(right[0]!)! });
    lan.runUntil(() => left.every(hasMerged), 5_000);
    lan.nodes.splice(0, lan.nodes.length, ...left);
    for (const node of left) forgetAndRestart(lan, node);
    const newcomer = lan.add();
    lan.run(120_000);
    expect(lan.nodes.map(clusterOf)).to.deep.equal([undefined, undefined, undefined]);
    const another = lan.add();
    lan.runUntil(() => [newcomer, another].every(seesBoth), 30_000);
    expect(newcomer.protocol.genesis?.payload.founders).to.have.length(2);
  });

  it("must be announced by a former member, so a stolen authority key is not enough", () => {
    const { lan, left, right } = met();
    const server = serverOf(left);
    const key = signingKeyFromSeed(server.protocol.authoritySeed!);
    const record = signDissolution(server.protocol.genesis!, { into: clusterOf(right[0]!)! }, key);
    const notice = (from: ProtocolNode): boolean => {
      const bytes = frame(signDissolutionNotice(record, from.identity));
      lan.feed(server, { kind: "datagram", from: from.address, bytes });
      return hasMerged(server);
    };
    expect(notice(right[0]!)).to.equal(false);
    expect(notice(left.find((node) => node !== server)!)).to.equal(true);
  });
});
