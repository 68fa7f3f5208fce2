import { expect } from "chai";
import { seededRng } from "@cluster-os/std";
import { generateIdentity } from "@cluster-os/identity";
import {
  planKubernetes,
  type OperationRecord,
  type KubernetesAction,
  type KubernetesObserved,
} from "../../src/kubernetes/plan.ts";

const [a, b, c, d] = [1, 2, 3, 4].map((seed) => generateIdentity(seededRng(seed)).nodeId) as [
  never,
  never,
  never,
  never,
];

const base: KubernetesObserved = {
  self: a,
  isReachable: true,
  servers: [a, b, c],
  rolesEpoch: 0,
  epoch: 0,
  initialiser: a,
  isEstablished: false,
  record: undefined,
  readyServers: [],
};

const settled = { isEstablished: true } as const;
const completed = (operation: OperationRecord["act"]): OperationRecord => ({
  act: operation,
  epoch: 0,
  rolesEpoch: 0,
  isComplete: true,
});

const table: { name: string; observed: Partial<KubernetesObserved>; expected: Partial<KubernetesAction> }[] =
  [
    { name: "waits for the mesh", observed: { isReachable: false }, expected: { kind: "wait" } },
    { name: "the initialiser initialises", observed: {}, expected: { kind: "init-server", epoch: 0 } },
    { name: "another server waits for a ready one", observed: { self: b }, expected: { kind: "wait" } },
    {
      name: "another server joins a ready one",
      observed: { self: b, readyServers: [a] },
      expected: { kind: "join-server", from: a },
    },
    {
      name: "a node that is not elected joins as a worker",
      observed: { self: d, isEstablished: true, readyServers: [a, b] },
      expected: { kind: "join-worker", from: a },
    },
    {
      name: "an interrupted operation is reset, so that it can start again",
      observed: { record: { act: "init-server", epoch: 0, rolesEpoch: 0, isComplete: false } },
      expected: { kind: "reset", mayVote: false },
    },
    {
      name: "an interrupted server join is reset too, but the node may already be a voter",
      observed: { record: { act: "join-server", epoch: 0, rolesEpoch: 0, isComplete: false } },
      expected: { kind: "reset", mayVote: true },
    },
    {
      name: "a completed operation leads to normal service, also after a restart",
      observed: { record: { act: "join-worker", epoch: 2, rolesEpoch: 0, isComplete: true }, epoch: 2 },
      expected: { kind: "run" },
    },
    {
      name: "an operation from an older bootstrap epoch is reset even if it completed",
      observed: {
        record: { act: "init-server", epoch: 0, rolesEpoch: 0, isComplete: true },
        epoch: 1,
        initialiser: b,
      },
      expected: { kind: "reset", mayVote: false },
    },
    {
      name: "an initialiser that returns with an empty disk joins the established cluster",
      observed: { isEstablished: true, readyServers: [b] },
      expected: { kind: "join-server", from: b },
    },
    {
      name: "it never initialises a second cluster, even if no server responds",
      observed: { isEstablished: true },
      expected: { kind: "wait" },
    },
    {
      name: "an elected worker is promoted",
      observed: { ...settled, record: completed("join-worker"), readyServers: [b] },
      expected: { kind: "promote", from: b },
    },
    {
      name: "an elected worker keeps running while no server is ready",
      observed: { ...settled, record: completed("join-worker") },
      expected: { kind: "run" },
    },
    {
      name: "a server that is no longer elected steps down",
      observed: { ...settled, servers: [b, c, d], record: completed("init-server"), readyServers: [c] },
      expected: { kind: "step-down", from: c },
    },
    {
      name: "it keeps running while no other server responds",
      observed: { ...settled, servers: [b, c, d], record: completed("promote"), readyServers: [a] },
      expected: { kind: "run" },
    },
    {
      name: "a demoted server runs as a worker",
      observed: { ...settled, servers: [b, c, d], record: completed("demote"), readyServers: [b] },
      expected: { kind: "run" },
    },
    {
      name: "a server that archived its state is a worker, and can be promoted again",
      observed: { ...settled, record: completed("set-aside"), readyServers: [b] },
      expected: { kind: "promote", from: b },
    },
    ...(["promote", "demote", "set-aside"] as const).map((operation) => ({
      name: `an interrupted ${operation} is recovered without a reset, so that its pods keep running`,
      observed: { ...settled, record: { ...completed(operation), isComplete: false }, readyServers: [b] },
      expected: { kind: "recover", act: operation, from: b } as const,
    })),
  ];

describe("planKubernetes", () => {
  for (const { name, observed, expected } of table) {
    it(name, () => expect(planKubernetes({ ...base, ...observed })).to.include(expected));
  }
});
