import { SlurmClusterStatusSchema } from "@cluster-os/api";
import { expect } from "chai";
import { planStatus, type StatusObserved } from "../src/plan/status.ts";
import { replicaStatus, replicaStatusIn, lease, nodeInfo } from "./fixtures.ts";

const keys = {
  current: { generation: 1, secret: new Uint8Array(128).fill(65), madeAt: "2026-01-01T00:00:00Z" },
  jwt: new Uint8Array(32),
  askedBy: "",
  revocations: "",
};
const running = {
  ...replicaStatus(4, 9, true),
  configHash: "abc",
};
const reported = {
  ...running,
  controller: {
    ...running.controller!,
    jobs: { running: 2, pending: 3 },
    nodes: { total: 3, available: 2, down: 1, drained: 0 },
  },
};
const { replicatedSequence: _, ...stalled } = reported.controller;
const HEALTHY = [
  nodeInfo("n-a", reported),
  nodeInfo("n-b", replicaStatus(4, 9)),
  nodeInfo("n-c", replicaStatus(4, 9)),
];
const observed: StatusObserved = {
  before: undefined,
  generation: 7,
  nodeInfos: HEALTHY,
  lease: lease(),
  isExpired: false,
  isLongExpired: false,
  config: { hash: "abc" },
  configError: undefined,
  keys,
  behind: [],
  nowIso: "2026-06-01T12:00:00Z",
};

describe("planStatus", () => {
  const cases: readonly (Partial<StatusObserved> & {
    readonly name: string;
    readonly expected: Record<string, string>;
  })[] = [
    {
      name: "a healthy cluster",
      expected: {
        Ready: "True/TakesJobs",
        ControllerAvailable: "True/Running",
        StateReplicated: "True/Majority",
        FailoverReady: "True/Ready",
        ConfigApplied: "True/Applied",
        KeysSynced: "True/Synced",
      },
    },
    {
      name: "replicas outside the agreed set do not count",
      nodeInfos: ["n-a", "n-b", "n-c"].map((name) =>
        nodeInfo(name, replicaStatusIn(["n-a", "n-x", "n-y"], 4, 9)),
      ),
      expected: { StateReplicated: "False/NoMajority", FailoverReady: "False/Behind" },
    },
    {
      name: "no nodes yet",
      nodeInfos: [],
      lease: undefined,
      keys: undefined,
      expected: { Ready: "False/NotInstalled", KeysSynced: "False/NoKeys" },
    },
    {
      name: "SLURM is not installed",
      nodeInfos: [nodeInfo("n-a", {}, { slurm: undefined })],
      lease: undefined,
      expected: {
        Ready: "False/NotInstalled",
        ControllerAvailable: "False/NotInstalled",
        KeysSynced: "True/Synced",
      },
    },
    {
      name: "no node with SLURM is ready",
      nodeInfos: [nodeInfo("n-a", {}, { isReady: false })],
      lease: undefined,
      expected: { Ready: "False/NoCandidate" },
    },
    { name: "the Lease has expired", isExpired: true, expected: { ControllerAvailable: "False/Electing" } },
    {
      name: "the Lease has expired and there is no majority",
      isExpired: true,
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", {}, { isReady: false })],
      expected: { ControllerAvailable: "False/NoMajority" },
    },
    {
      name: "the Lease expired long ago, but the holder is Ready, so its replica counts",
      isExpired: true,
      isLongExpired: true,
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", {}, { isReady: false })],
      expected: { ControllerAvailable: "False/Electing" },
    },
    {
      name: "a slurmctld of an earlier epoch does not count",
      lease: lease({ epoch: 5 }),
      expected: { ControllerAvailable: "False/Starting", StateReplicated: "False/NoMajority" },
    },
    {
      name: "a lagging replica prevents failover",
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", replicaStatus(3, 1))],
      expected: { StateReplicated: "True/Majority", FailoverReady: "False/Behind" },
    },
    {
      name: "the controller's node has stopped replicating, although all replicas have its epoch",
      nodeInfos: [nodeInfo("n-a", { ...reported, controller: stalled }), HEALTHY[1]!, HEALTHY[2]!],
      expected: { Ready: "True/TakesJobs", StateReplicated: "False/Stalled", FailoverReady: "False/Stalled" },
    },
    {
      name: "a rejected configuration",
      config: { hash: "new" },
      nodeInfos: [
        nodeInfo("n-a", { ...reported, configRefused: { hash: "new", message: "no such plugin" } }),
        ...HEALTHY.slice(1),
      ],
      expected: { ConfigApplied: "False/Refused", Ready: "True/TakesJobs" },
    },
    {
      name: "a pending configuration",
      config: { hash: "new" },
      expected: { ConfigApplied: "False/Pending" },
    },
    {
      name: "a node without the key",
      nodeInfos: [...HEALTHY, nodeInfo("n-d", { keyGenerations: {} })],
      expected: { KeysSynced: "False/Missing" },
    },
    {
      name: "a node that has lacked the newest key for a minute",
      behind: ["n-c"],
      expected: { KeysSynced: "False/LeftBehind", Ready: "True/TakesJobs" },
    },
  ];
  for (const { name, expected, ...overrides } of cases) {
    it(name, () => {
      const status = planStatus({ ...observed, ...overrides });
      expect(() => SlurmClusterStatusSchema.parse(status)).not.to.throw();
      const found = Object.fromEntries(
        (status.conditions ?? []).map((one) => [one.type, `${one.status}/${one.reason}`]),
      );
      expect(found).to.include(expected);
    });
  }

  it("shows the controller and the node and job counts, but no key", () => {
    const status = planStatus(observed);
    expect(status.activeController).to.include({ node: "n-a", epoch: 4 });
    expect(status).to.deep.include({ nodesText: "2/3", jobs: { running: 2, pending: 3 } });
    expect(JSON.stringify(status)).not.to.contain("QUFBQ");
  });

  it("drains a cordoned node, with the owner prefix in the reason", () => {
    const nodeInfos = [...HEALTHY.slice(0, 2), { ...HEALTHY[2]!, isCordoned: true }];
    expect(planStatus({ ...observed, nodeInfos }).drains).to.deep.equal([
      { node: "n-c", reason: "cluster-os: cordoned in Kubernetes" },
    ]);
  });

  it("drains a node that has left, to which SLURM would send jobs until it misses a ping", () => {
    const nodeInfos = [...HEALTHY.slice(0, 2), { ...HEALTHY[2]!, isReady: false, isGone: true }];
    expect(planStatus({ ...observed, nodeInfos }).drains).to.deep.equal([
      { node: "n-c", reason: "cluster-os: the node has left the cluster" },
    ]);
  });

  it("drains a node without the newest key, and names it in the condition", () => {
    const { drains, conditions } = planStatus({ ...observed, behind: ["n-c"] });
    expect(drains).to.deep.equal([{ node: "n-c", reason: "cluster-os: does not have the newest key" }]);
    expect(conditions?.find(({ type }) => type === "KeysSynced")?.message).to.contain("n-c");
  });

  it("is idempotent", () => {
    const before = planStatus(observed);
    expect(planStatus({ ...observed, before, nowIso: "2026-06-01T12:30:00Z" })).to.deep.equal(before);
  });
});
