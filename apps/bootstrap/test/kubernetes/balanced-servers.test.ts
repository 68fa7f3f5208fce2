import { nodeIdOf, nodeName, type NodeId } from "@cluster-os/identity";
import { chooseAddressPlan } from "@cluster-os/mesh";
import { expect } from "chai";
import { balancedServers } from "../../src/kubernetes/balanced-servers.ts";
import type { PlacedMember } from "../../src/view.ts";

const nodeId = (index: number): NodeId => nodeIdOf(new Uint8Array(32).fill(index));

/** What nodes 1 to 4 report about themselves. Nothing has been received from a node that is missing. */
type Reports = Readonly<Record<number, { readonly roles: readonly string[]; readonly state: string }>>;

const server = (state: string) => ({ roles: ["server"], state });
const worker = { roles: ["worker"], state: "ready" };
/** What bootstrap reports right after it starts. */
const restarted = { roles: [], state: "waiting" };

function listOf(reports: Reports, { isEstablished = true, elected = [1, 2, 3] } = {}): readonly number[] {
  const members = Object.entries(reports).map(([index, { roles, state }]) => ({
    index: Number(index),
    member: { nodeId: nodeId(Number(index)), status: "alive", description: { roles, kubernetes: { state } } },
  }));
  const list = balancedServers({
    addressPlan: chooseAddressPlan([]),
    epoch: { epoch: 0, initialiser: nodeId(1), isEstablished },
    servers: elected.map(nodeId),
    members: () => members as unknown as readonly PlacedMember[],
    roster: () => [1, 2, 3, 4].map((index) => ({ nodeId: nodeId(index), index, hasLeft: false })),
  });
  return list.map(({ nodeName: name, address }) => {
    const index = Number(address.split(".")[3]);
    expect(name).to.equal(nodeName(nodeId(index)));
    return index;
  });
}

describe("the servers in a node's API load balancer", () => {
  const allReady = { 1: server("ready"), 2: server("ready"), 3: server("ready"), 4: worker };
  const cases: readonly {
    name: string;
    reports: Reports;
    elected?: number[];
    isEstablished?: boolean;
    list: number[];
  }[] = [
    { name: "are the elected servers", reports: allReady, list: [1, 2, 3] },
    {
      name: "include a server whose bootstrap is restarting",
      reports: { ...allReady, 2: restarted },
      list: [1, 2, 3],
    },
    {
      name: "include a restarted server that is still checking its state",
      reports: { ...allReady, 2: server("waiting") },
      list: [1, 2, 3],
    },
    { name: "are known to a node that boots alone", reports: { 4: restarted }, list: [1, 2, 3] },
    {
      name: "exclude an elected node that is still a worker",
      reports: allReady,
      elected: [1, 2, 3, 4],
      list: [1, 2, 3],
    },
    {
      name: "exclude an elected node while it joins",
      reports: { ...allReady, 4: server("joining") },
      elected: [1, 2, 3, 4],
      list: [1, 2, 3],
    },
    {
      name: "include an elected node as soon as it has joined",
      reports: { ...allReady, 4: server("starting") },
      elected: [1, 2, 3, 4],
      list: [1, 2, 3, 4],
    },
    { name: "exclude a server that is no longer elected", reports: allReady, elected: [1, 3], list: [1, 3] },
    {
      name: "are only the started servers until the cluster is established",
      reports: { 1: server("ready"), 2: server("joining") },
      isEstablished: false,
      list: [1],
    },
  ];
  for (const { name, reports, list, ...cluster } of cases)
    it(name, () => expect(listOf(reports, cluster)).to.deep.equal(list));
});
