import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { NodeQueryResult } from "../../src/roles/slurm/node-query.ts";
import { RegistrationWatch, type Registration } from "../../src/roles/slurm/registration.ts";

const IDLE: NodeQueryResult = { states: ["IDLE"] };
const ALLOCATED: NodeQueryResult = { states: ["ALLOCATED"] };

/** The actions on slurmd and their times, if each state is observed every three seconds for its duration. */
function actionsFor(
  results: readonly { readonly result: NodeQueryResult; readonly epoch?: number; readonly forS: number }[],
  timeouts = Timeouts.DEFAULT,
  hasBooted = false,
): readonly (readonly [atS: number, Registration])[] {
  const watch = new RegistrationWatch(timeouts);
  const found: [number, Registration][] = [];
  let now = 0;
  watch.observeSlurmd(!hasBooted);
  for (const { result, epoch, forS } of results)
    for (const until = now + forS; now < until; now += 3) {
      watch.record(result, epoch, now * 1000);
      const registration = watch.due(now * 1000);
      if (registration === undefined) continue;
      found.push([now, registration]);
      watch.markStarted(registration, now * 1000);
    }
  return found;
}

describe("slurmd registers again", () => {
  it("never while the same controller knows the node", () => {
    expect(actionsFor([{ result: ALLOCATED, epoch: 3, forS: 3600 }])).to.deep.equal([]);
  });

  it("never if the controller epoch is briefly unknown", () => {
    const results = [{ epoch: 3 }, {}, { epoch: 3 }].map((fields) => ({
      ...fields,
      result: IDLE,
      forS: 300,
    }));
    expect(actionsFor(results)).to.deep.equal([]);
  });

  it("once after a failover, when the new controller purges missing jobs", () => {
    const moved = [
      { result: ALLOCATED, epoch: 3, forS: 60 },
      { result: "no-response", epoch: 4, forS: 12 },
      { result: ALLOCATED, epoch: 4, forS: 600 },
    ] as const;
    expect(actionsFor(moved)).to.deep.equal([[72 + 27, "reload-unit"]]);
    expect(actionsFor(moved, new Timeouts(2))).to.deep.equal([[72 + 51, "reload-unit"]]);
  });

  describe("after a boot", () => {
    const afterBoot = (...results: Parameters<typeof actionsFor>[0]) =>
      actionsFor(results, Timeouts.DEFAULT, true).map(([atS]) => atS);

    it("once slurmctld has run long enough to end the jobs from before the boot", () => {
      const draining: NodeQueryResult = { states: ["MIXED", "DRAIN"] };
      const results = [
        { result: "no-response", epoch: 3, forS: 30 },
        { result: draining, epoch: 3, forS: 33 },
        { result: IDLE, epoch: 3, forS: 6 },
        { result: ALLOCATED, epoch: 3, forS: 3600 },
      ] as const;
      expect(afterBoot(...results)).to.deep.equal([30 + 27]);
    });

    it("three times at most while the node has jobs", () => {
      expect(afterBoot({ result: ALLOCATED, epoch: 3, forS: 3600 })).to.deep.equal([27, 81, 186]);
    });

    it("never if the node had no jobs", () => {
      const results = [IDLE, ALLOCATED].map((result) => ({ result, epoch: 3, forS: 600 }));
      expect(afterBoot(...results)).to.deep.equal([]);
    });

    it("without replacing the reload for a controller that has just taken over", () => {
      const results = [
        { result: ALLOCATED, epoch: 3, forS: 21 },
        { result: ALLOCATED, epoch: 4, forS: 45 },
      ];
      expect(afterBoot(...results)).to.deep.equal([27, 21 + 27]);
    });

    it("but not after a restart of slurmd alone, which ends no job", () => {
      const watch = new RegistrationWatch(Timeouts.DEFAULT);
      watch.observeSlurmd(true);
      watch.observeSlurmd(false);
      watch.record(ALLOCATED, 3, 0);
      expect(watch.due(600_000)).to.equal(undefined);
    });
  });

  it("once after an outage in which the node missed a ping", () => {
    const found = actionsFor([
      { result: "no-response", epoch: 3, forS: 120 },
      { result: { states: ["ALLOCATED", "NOT_RESPONDING"] }, epoch: 3, forS: 30 },
    ]);
    expect(found).to.deep.equal([[120, "reload-unit"]]);
  });

  it("at once if new settings get it dropped twice in a row", () => {
    const watch = new RegistrationWatch(Timeouts.DEFAULT);
    watch.record("unknown", 3, 0);
    watch.markStarted("restart-unit", 0);
    watch.reconfigured();
    watch.record("unknown", 3, 3000);
    expect(watch.due(3000)).to.equal("restart-unit");
  });

  it("counts from the last of several controllers", () => {
    const results = [3, 4, 5].map((epoch) => ({ result: IDLE, epoch, forS: epoch === 5 ? 600 : 12 }));
    expect(actionsFor(results)).to.deep.equal([[24 + 27, "reload-unit"]]);
  });

  it("at once if the same controller has deleted the node", () => {
    const found = actionsFor([
      { result: IDLE, epoch: 3, forS: 60 },
      { result: "no-response", epoch: 3, forS: 3 },
      { result: "unknown", epoch: 3, forS: 21 },
      { result: IDLE, epoch: 3, forS: 600 },
    ]);
    expect(found).to.deep.equal([[63, "restart-unit"]]);
  });

  it("through a restart if the controller does not know the node, which also reports its jobs", () => {
    const found = actionsFor([
      { result: IDLE, epoch: 3, forS: 3 },
      { result: "unknown", epoch: 4, forS: 24 },
      { result: IDLE, epoch: 4, forS: 600 },
    ]);
    expect(found).to.deep.equal([[24, "restart-unit"]]);
  });
});
