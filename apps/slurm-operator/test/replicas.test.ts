import type { SlurmLease } from "@cluster-os/api";
import { expect } from "chai";
import fc from "fast-check";
import { planController, type ControllerObserved } from "../src/plan/controller.ts";
import { copyAmong, lease, machine, NOW, POLICY } from "./fixtures.ts";

const SET = ["n-a", "n-b", "n-c"];
const WELL = SET.map((name) => machine(name, copyAmong(SET, 4, 9)));

function plan(given: Partial<ControllerObserved>): SlurmLease | undefined {
  const usual = { policy: POLICY, machines: WELL, lease: lease(), isSilent: false, isSilentLong: false };
  return planController({ ...usual, nowMs: NOW, ...given })?.lease;
}

describe("the machines that keep the controller's state", () => {
  it("are taken from the newest copy, and so is the epoch, where the Lease is of an old snapshot of etcd", () => {
    const replicas = ["n-a", "n-d", "n-e"];
    const machines = replicas.map((name) => machine(name, copyAmong(replicas, 10, 1)));
    expect(plan({ machines, isSilent: true })).to.deep.include({ epoch: 11, holder: "n-d", replicas });
  });

  it("do not wait for one that said goodbye", () => {
    const left = { ...WELL[2]!, isReady: false, isGone: true, since: NOW };
    const machines = [...WELL.with(2, left), machine("n-d")];
    expect(plan({ machines })?.replicas).to.deep.equal(["n-a", "n-b", "n-d"]);
  });

  it("stay where the spec leaves no candidate", () => {
    expect(plan({ policy: { ...POLICY, candidates: ["n-z"] } })).to.equal(undefined);
  });

  it("become any other candidates, and only who has a copy is ever named", () => {
    const names = [...SET, "n-d", "n-e", "n-f"];
    fc.assert(
      fc.property(fc.subarray(names, { minLength: 1 }), fc.boolean(), (candidates, isByLabels) => {
        const policy = isByLabels ? POLICY : { ...POLICY, candidates };
        let present = lease();
        for (let round = 0; round < 8; round += 1) {
          const { holder, ...free } = present;
          const { replicas, epoch } = free;
          expect(replicas).to.include(holder);
          const machines = names.map((name) => {
            const said = replicas.includes(name) ? copyAmong(replicas, epoch, round) : {};
            return machine(name, said, { isExcluded: isByLabels && !candidates.includes(name) });
          });
          present = plan({ policy, machines, lease: free.isReleaseWanted ? free : present }) ?? present;
          expect(replicas).to.include(present.holder);
        }
        expect(candidates).to.include.members([...present.replicas]);
        expect(present.epoch).to.be.at.most(5);
      }),
    );
  });
});

describe("a majority of the copies that is lost for good", () => {
  const machines = [machine("n-0"), WELL[0]!];
  const recovery = lease({ epoch: 10_004, replicas: ["n-a"], isRecovery: true });

  it("is waited for, also where a person once ended another epoch", () => {
    expect(plan({ machines, isSilent: true, recoverEpoch: 3 })).to.equal(undefined);
  });

  it("is given up on a person's word: a controller that runs ends, and the newest copy goes on alone", () => {
    expect(plan({ machines, recoverEpoch: 4 })).to.include({ epoch: 4, isReleaseWanted: true });
    expect(plan({ machines, recoverEpoch: 4, isSilent: true })).to.deep.equal(recovery);
  });

  it("is not given up where it is back by then", () => {
    expect(plan({ recoverEpoch: 4, isSilent: true })).to.deep.equal(lease({ epoch: 5, holder: "n-b" }));
  });

  it("is followed by an epoch like any other, once the holder has saved anything", () => {
    expect(plan({ machines, lease: recovery })).to.equal(undefined);
    const saved = [machine("n-a", copyAmong(["n-a"], 10_004, 10))];
    expect(plan({ machines: saved, lease: recovery })).to.deep.equal(
      lease({ epoch: 10_004, replicas: ["n-a"] }),
    );
  });
});
