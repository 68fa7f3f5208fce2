import { nodeIdOf, nodeName, type NodeId } from "@cluster-os/identity";
import { chooseAddressPlan } from "@cluster-os/mesh";
import { expect } from "chai";
import { balancedServers } from "../../src/kubernetes/balanced-servers.ts";
import type { PlacedMember } from "../../src/view.ts";

const nodeId = (index: number): NodeId => nodeIdOf(new Uint8Array(32).fill(index));

/** What machines 1 to 4 say of themselves; those left out were not heard of. */
type Said = Readonly<Record<number, { readonly roles: readonly string[]; readonly state: string }>>;

const server = (state: string) => ({ roles: ["server"], state });
const worker = { roles: ["worker"], state: "ready" };
/** What a bootstrap says first. */
const restarted = { roles: [], state: "waiting" };

function listOf(said: Said, { isEstablished = true, elected = [1, 2, 3] } = {}): readonly number[] {
  const members = Object.entries(said).map(([index, { roles, state }]) => ({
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

describe("the servers of a machine's balancer", () => {
  const allReady = { 1: server("ready"), 2: server("ready"), 3: server("ready"), 4: worker };
  const cases: readonly {
    name: string;
    said: Said;
    elected?: number[];
    isEstablished?: boolean;
    list: number[];
  }[] = [
    { name: "are those that were elected", said: allReady, list: [1, 2, 3] },
    {
      name: "stay while the bootstrap of one begins anew",
      said: { ...allReady, 2: restarted },
      list: [1, 2, 3],
    },
    {
      name: "stay while that one looks what it is",
      said: { ...allReady, 2: server("waiting") },
      list: [1, 2, 3],
    },
    { name: "are known to a machine that boots alone", said: { 4: restarted }, list: [1, 2, 3] },
    {
      name: "are without a worker that is to be one",
      said: allReady,
      elected: [1, 2, 3, 4],
      list: [1, 2, 3],
    },
    {
      name: "are without it while it joins",
      said: { ...allReady, 4: server("joining") },
      elected: [1, 2, 3, 4],
      list: [1, 2, 3],
    },
    {
      name: "have it as soon as it has joined",
      said: { ...allReady, 4: server("starting") },
      elected: [1, 2, 3, 4],
      list: [1, 2, 3, 4],
    },
    { name: "are without one that is to serve no more", said: allReady, elected: [1, 3], list: [1, 3] },
    {
      name: "are those that have begun, until the cluster is established",
      said: { 1: server("ready"), 2: server("joining") },
      isEstablished: false,
      list: [1],
    },
  ];
  for (const { name, said, list, ...cluster } of cases)
    it(name, () => expect(listOf(said, cluster)).to.deep.equal(list));
});
