import type { SlurmLease } from "@cluster-os/api";
import { expect } from "chai";
import * as fc from "fast-check";
import { planController, type ControllerObserved } from "../src/plan/controller.ts";
import { replicaStatusIn, lease, nodeInfo, NOW, POLICY } from "./fixtures.ts";

const SET = ["n-a", "n-b", "n-c"];
const HEALTHY = SET.map((name) => nodeInfo(name, replicaStatusIn(SET, 4, 9)));

function plan(overrides: Partial<ControllerObserved>): SlurmLease | undefined {
  const usual = {
    policy: POLICY,
    nodeInfos: HEALTHY,
    lease: lease(),
    isExpired: false,
    isLongExpired: false,
  } satisfies Partial<ControllerObserved>;
  return planController({ ...usual, nowMs: NOW, ...overrides })?.lease;
}

describe("the replica set of the controller's state", () => {
  it("comes from the newest replica, as does the epoch, if the Lease is from an old etcd snapshot", () => {
    const replicas = ["n-a", "n-d", "n-e"];
    const nodeInfos = replicas.map((name) => nodeInfo(name, replicaStatusIn(replicas, 10, 1)));
    expect(plan({ nodeInfos, isExpired: true })).to.deep.include({
      epoch: 11,
      holder: "n-d",
      replicas,
    });
  });

  it("replaces a node that has left immediately", () => {
    const left = { ...HEALTHY[2]!, isReady: false, isGone: true, since: NOW };
    const nodeInfos = [...HEALTHY.with(2, left), nodeInfo("n-d")];
    expect(plan({ nodeInfos })?.replicas).to.deep.equal(["n-a", "n-b", "n-d"]);
  });

  it("is unchanged if the spec leaves no candidate", () => {
    expect(plan({ policy: { ...POLICY, candidates: ["n-z"] } })).to.equal(undefined);
  });

  it("moves to any other candidates, and only its members are nominated", async () => {
    const names = [...SET, "n-d", "n-e", "n-f"];
    await fc.assert(
      fc.property(fc.subarray(names, { minLength: 1 }), fc.boolean(), (candidates, isByLabels) => {
        const policy = isByLabels ? POLICY : { ...POLICY, candidates };
        let present = lease();
        for (let pass = 0; pass < 8; pass += 1) {
          const { holder, ...free } = present;
          const { replicas, epoch } = free;
          expect(replicas).to.include(holder);
          const nodeInfos = names.map((name) => {
            const reported = replicas.includes(name) ? replicaStatusIn(replicas, epoch, pass) : {};
            return nodeInfo(name, reported, { isExcluded: isByLabels && !candidates.includes(name) });
          });
          present = plan({ policy, nodeInfos, lease: free.isReleaseWanted ? free : present }) ?? present;
          expect(replicas).to.include(present.holder);
        }
        expect(candidates).to.include.members([...present.replicas]);
        expect(present.epoch).to.be.at.most(5);
      }),
    );
  });
});

describe("a permanently lost majority of the replicas", () => {
  const nodeInfos = [nodeInfo("n-0"), HEALTHY[0]!];
  const recovery = lease({ epoch: 10_004, replicas: ["n-a"], isRecovery: true });

  it("blocks elections, even if an administrator forced recovery from another epoch", () => {
    expect(plan({ nodeInfos, isExpired: true, recoverEpoch: 3 })).to.equal(undefined);
  });

  it("is abandoned on request: the running controller steps down, and the newest replica continues alone", () => {
    expect(plan({ nodeInfos, recoverEpoch: 4 })).to.include({ epoch: 4, isReleaseWanted: true });
    expect(plan({ nodeInfos, recoverEpoch: 4, isExpired: true })).to.deep.equal(recovery);
  });

  it("is not abandoned if it has returned", () => {
    expect(plan({ recoverEpoch: 4, isExpired: true })).to.deep.equal(lease({ epoch: 5, holder: "n-b" }));
  });

  it("is followed by a normal epoch once the holder has saved its state", () => {
    expect(plan({ nodeInfos, lease: recovery })).to.equal(undefined);
    const saved = [nodeInfo("n-a", replicaStatusIn(["n-a"], 10_004, 10))];
    expect(plan({ nodeInfos: saved, lease: recovery })).to.deep.equal(
      lease({ epoch: 10_004, replicas: ["n-a"] }),
    );
  });
});
