import type { SlurmLease } from "@cluster-os/api";
import { expect } from "chai";
import * as fc from "fast-check";
import { planController, type ControllerObserved } from "../src/plan/controller.ts";
import { replicaStatus, lease, nodeInfo, NOW, POLICY } from "./fixtures.ts";

const HEALTHY = [
  nodeInfo("n-a", replicaStatus(4, 9, true)),
  nodeInfo("n-b", replicaStatus(4, 9)),
  nodeInfo("n-c", replicaStatus(4, 8)),
];
const NAMES = ["n-a", "n-b", "n-c"];
const offline = { isReady: false, since: NOW - 1000 };
const { holder: _, ...free } = lease();

describe("planController", () => {
  const cases: readonly (Partial<ControllerObserved> & {
    readonly name: string;
    readonly expected: Partial<SlurmLease> | undefined;
  })[] = [
    {
      name: "nominates no node while none is ready",
      nodeInfos: [nodeInfo("n-a", {}, offline)],
      lease: undefined,
      expected: undefined,
    },
    {
      name: "nominates no node if SLURM is not installed",
      nodeInfos: [nodeInfo("n-a", {}, { slurm: undefined })],
      lease: undefined,
      expected: undefined,
    },
    {
      name: "nominates a node with SLURM, and ignores the others",
      nodeInfos: [nodeInfo("n-a", {}, { slurm: undefined }), nodeInfo("n-b")],
      lease: undefined,
      expected: { holder: "n-b", replicas: ["n-b"] },
    },
    {
      name: "stops electing once SLURM is removed from every node",
      nodeInfos: NAMES.map((name) => nodeInfo(name, {}, { slurm: undefined })),
      isExpired: true,
      lease: lease({ mayFound: true }),
      expected: undefined,
    },
    {
      name: "nominates the first of several new nodes, and allows it to bootstrap",
      nodeInfos: [nodeInfo("n-b"), nodeInfo("n-a"), nodeInfo("n-c")],
      lease: undefined,
      expected: { epoch: 1, holder: "n-a", replicas: ["n-a", "n-b", "n-c"], mayFound: true },
    },
    {
      name: "uses one replica for two nodes, because two tolerate no more failures",
      nodeInfos: [nodeInfo("n-a"), nodeInfo("n-b")],
      lease: undefined,
      expected: { replicas: ["n-a"] },
    },
    {
      name: "does not allow bootstrapping after the Lease was deleted",
      lease: undefined,
      expected: { epoch: 5, holder: "n-a", mayFound: false },
    },
    { name: "changes nothing in a healthy cluster", expected: undefined },
    {
      name: "retains a holder that renews, regardless of its ClusterNode",
      nodeInfos: [nodeInfo("n-a", replicaStatus(4, 9, true), offline), ...HEALTHY.slice(1)],
      expected: undefined,
    },
    {
      name: "nominates the newest replica when the Lease expires",
      isExpired: true,
      expected: { epoch: 5, holder: "n-b", replicas: ["n-a", "n-b", "n-c"] },
    },
    {
      name: "prefers a later epoch to a higher sequence",
      isExpired: true,
      nodeInfos: [HEALTHY[0]!, nodeInfo("n-b", replicaStatus(3, 99)), nodeInfo("n-c", replicaStatus(4, 1))],
      expected: { holder: "n-c" },
    },
    {
      name: "nominates the newest replica immediately when the Lease is released",
      lease: free,
      expected: { epoch: 5, holder: "n-a" },
    },
    {
      name: "nominates no node without a majority of the replicas",
      isExpired: true,
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", replicaStatus(4, 8), offline)],
      expected: undefined,
    },
    {
      name: "counts the replica of a Ready holder whose Lease expired long ago, but nominates another node",
      isExpired: true,
      isLongExpired: true,
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", replicaStatus(4, 8), offline)],
      expected: { epoch: 5, holder: "n-b" },
    },
    {
      name: "does not count a node outside the replica set towards the majority",
      isExpired: true,
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", replicaStatus(4, 8), offline), nodeInfo("n-d")],
      expected: undefined,
    },
    {
      name: "nominates the only replica again in a new epoch",
      isExpired: true,
      lease: lease({ replicas: ["n-a"] }),
      nodeInfos: [HEALTHY[0]!],
      expected: { epoch: 5, holder: "n-a" },
    },
    {
      name: "requests a handover to a preferred node that has caught up",
      policy: { ...POLICY, preference: ["n-c"] },
      expected: { epoch: 4, holder: "n-a", isReleaseWanted: true },
    },
    {
      name: "first gives a preferred node a replica, replacing the least preferred one",
      policy: { ...POLICY, preference: ["n-d", "n-c"] },
      nodeInfos: [...HEALTHY, nodeInfo("n-d")],
      expected: { epoch: 4, holder: "n-a", replicas: ["n-a", "n-c", "n-d"] },
    },
    {
      name: "replaces an offline replica with a preferred node",
      policy: { ...POLICY, preference: ["n-d"] },
      nodeInfos: [HEALTHY[0]!, nodeInfo("n-b", replicaStatus(4, 9), offline), HEALTHY[2]!, nodeInfo("n-d")],
      expected: { epoch: 4, holder: "n-a", replicas: ["n-a", "n-c", "n-d"] },
    },
    {
      name: "replaces no replica with a preferred node that is cordoned",
      policy: { ...POLICY, preference: ["n-d"] },
      nodeInfos: [...HEALTHY, nodeInfo("n-d", {}, { isCordoned: true })],
      expected: undefined,
    },
    {
      name: "requests no handover to a lagging node",
      policy: { ...POLICY, preference: ["n-c"] },
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", replicaStatus(3, 8))],
      expected: undefined,
    },
    {
      name: "requests a handover from a cordoned holder",
      nodeInfos: [{ ...HEALTHY[0]!, isCordoned: true }, ...HEALTHY.slice(1)],
      expected: { isReleaseWanted: true },
    },
    {
      name: "replaces a replica that has been offline for long",
      nodeInfos: [
        HEALTHY[0]!,
        HEALTHY[1]!,
        nodeInfo("n-c", replicaStatus(4, 8), { isReady: false, since: NOW - 400_000 }),
        nodeInfo("n-d"),
      ],
      expected: { epoch: 4, holder: "n-a", replicas: ["n-a", "n-b", "n-d"] },
    },
    {
      name: "waits for a replica that has been offline briefly",
      nodeInfos: [HEALTHY[0]!, HEALTHY[1]!, nodeInfo("n-c", replicaStatus(4, 8), offline), nodeInfo("n-d")],
      expected: undefined,
    },
    {
      name: "grows the replica set when more nodes are available",
      lease: lease({ replicas: ["n-a"] }),
      expected: { epoch: 4, replicas: ["n-a", "n-b", "n-c"] },
    },
    {
      name: "disallows bootstrapping once any state is saved",
      lease: lease({ mayFound: true }),
      expected: { epoch: 4, mayFound: false },
    },
  ];
  for (const { name, expected, ...overrides } of cases) {
    it(name, () => {
      const observed: ControllerObserved = {
        policy: POLICY,
        nodeInfos: HEALTHY,
        lease: lease(),
        isExpired: false,
        isLongExpired: false,
        nowMs: NOW,
        ...overrides,
      };
      const action = planController(observed);
      if (expected === undefined) expect(action).to.equal(undefined);
      else expect(action?.lease).to.deep.include(expected);
    });
  }

  const anyNode = fc.record({
    name: fc.constantFrom("n-a", "n-b", "n-c", "n-d", "n-e"),
    isReady: fc.boolean(),
    isCordoned: fc.boolean(),
    epoch: fc.integer({ min: 1, max: 5 }),
    sequence: fc.nat(3),
    hasCopy: fc.boolean(),
  });
  const anyNodes = fc
    .uniqueArray(anyNode, { selector: ({ name }) => name })
    .map((all) =>
      all.map(({ name, isReady, isCordoned, epoch, sequence, hasCopy: hasReplica }) =>
        nodeInfo(name, hasReplica ? replicaStatus(epoch, sequence) : {}, { isReady, isCordoned, since: NOW }),
      ),
    );
  const anyLease = fc.record({
    epoch: fc.constant(4),
    holder: fc.constantFrom("n-a", "n-b"),
    leaseSeconds: fc.constant(8),
    replicas: fc.subarray(["n-a", "n-b", "n-c"], { minLength: 1 }),
    mayFound: fc.boolean(),
    isReleaseWanted: fc.boolean(),
  });

  it("converges on a healthy preferred node, one change at a time", async () => {
    const names = ["n-a", "n-b", "n-c", "n-d", "n-e"];
    const preferences = fc.shuffledSubarray(names, { minLength: 1 });
    await fc.assert(
      fc.property(preferences, fc.constantFrom(1, 3, 5), (preference, count) => {
        const policy = { ...POLICY, preference, replicas: count };
        let present = lease({ replicas: names.slice(0, count), holder: "n-a" });
        for (let pass = 0; pass < 10; pass += 1) {
          // Every desired replica catches up, and the holder releases the Lease on request.
          const nodeInfos = names.map((name) =>
            nodeInfo(name, present.replicas.includes(name) ? replicaStatus(present.epoch, pass) : {}),
          );
          const { isReleaseWanted, holder: _, ...rest } = present;
          const seen = isReleaseWanted ? { ...rest, isReleaseWanted: false } : present;
          const action = planController({
            policy,
            nodeInfos,
            lease: seen,
            isExpired: false,
            isLongExpired: false,
            nowMs: NOW,
          });
          if (action === undefined) break;
          const added = action.lease.replicas.filter((name) => !present.replicas.includes(name));
          expect(added.length).to.be.at.most(1);
          present = action.lease;
        }
        // With a single replica, no other node can catch up.
        expect(present.holder).to.equal(count === 1 ? "n-a" : preference[0]);
      }),
    );
  });

  it("never changes the holder within an epoch, and starts no epoch while the holder renews", async () => {
    await fc.assert(
      fc.property(anyNodes, anyLease, fc.boolean(), (nodeInfos, present, isExpired) => {
        const action = planController({
          policy: POLICY,
          nodeInfos,
          lease: present,
          isExpired,
          isLongExpired: false,
          nowMs: NOW,
        });
        if (action === undefined) return;
        const isNew = action.lease.epoch > present.epoch;
        expect(isNew).to.equal(isExpired);
        if (!isNew) expect(action.lease.holder).to.equal(present.holder);
        if (action.lease.mayFound) expect(present.mayFound).to.equal(true);
      }),
    );
  });

  it("converges: its own writes leave nothing more to write", async () => {
    await fc.assert(
      fc.property(anyNodes, anyLease, fc.boolean(), (nodeInfos, present, isExpired) => {
        const observed = {
          policy: POLICY,
          nodeInfos,
          isLongExpired: false,
          nowMs: NOW,
        } satisfies Partial<ControllerObserved>;
        let action = planController({ ...observed, lease: present, isExpired });
        // A nomination, a replica set change and a handover request can each occur at most once.
        for (let written = 0; action !== undefined && written < 3; written += 1)
          action = planController({ ...observed, lease: action.lease, isExpired: false });
        expect(action).to.equal(undefined);
      }),
    );
  });
});
