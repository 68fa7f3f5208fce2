import { expect } from "chai";
import type { Build, Check } from "./plan.ts";
import { dueChecks, runWhatFits, titleOf, type Result } from "./schedule.ts";

const check = (name: string, minutes = 10, ...needs: Build[]): Check => ({
  name,
  minutes,
  diskGib: 0,
  needs,
});

function result(name: string, day: number, more: Partial<Result> = {}): Result {
  const source = { version: "1.0.0", commit: "abc", digest: "old" };
  return {
    name,
    passed: 1,
    failed: 0,
    skipped: 0,
    minutes: 3,
    finishedAt: `2027-01-0${day}`,
    ...source,
    ...more,
  };
}

describe("the checks that are due", () => {
  const checks = ["current", "recent", "stale", "new", "failed"].map((name) => check(name));
  const results = [
    result("current", 3, { digest: "now" }),
    result("recent", 2),
    result("stale", 1),
    result("failed", 4, { digest: "now", failed: 1 }),
  ];

  it("are the failed, the new and the stalest, with the time of their last pass", () => {
    expect(dueChecks(checks, results, "now").map(({ name, minutes }) => `${name} ${minutes}`)).to.deep.equal([
      "failed 10",
      "new 10",
      "stale 3",
      "recent 3",
    ]);
  });

  it("after a change, repeat the latest pass last", () => {
    expect(dueChecks(checks, results, "next").at(-1)).to.include({ name: "current" });
  });

  it("include a scenario that passed only on another driver", () => {
    const both = ["nspawn", "uml"].map((driver) => ({ ...check("a"), driver }));
    expect(dueChecks(both, [result("a", 1, { driver: "nspawn" })], "old").map(titleOf)).to.deep.equal([
      "a on uml",
    ]);
  });
});

describe("a run with a time limit", () => {
  /** Every build takes 30 minutes, and that of the release fails. */
  async function run(
    minutes: number,
    ...checks: Check[]
  ): Promise<{ ran: string[]; left: readonly string[] }> {
    const ran: string[] = [];
    const spend = async (name: string, taken: number): Promise<boolean> => {
      ran.push(name);
      minutes -= taken;
      return name !== "release";
    };
    const left = await runWhatFits(checks, {
      minutesLeft: () => minutes,
      build: (name) => spend(name, 30),
      run: (one) => spend(one.name, one.minutes),
    });
    return { ran, left };
  }

  it("leaves out what is too long with its builds, and runs shorter checks", async () => {
    expect(await run(30, check("a", 20), check("b", 5, "images"), check("c"))).to.deep.equal({
      ran: ["a", "c"],
      left: ["b (it needs about 20 min)"],
    });
  });

  it("decides again after a slow build", async () => {
    expect((await run(35, check("a", 10, "images"))).ran).to.deep.equal(["images"]);
  });

  it("builds once, and runs nothing on a failed build", async () => {
    expect(await run(Infinity, check("a", 1, "images", "release"), check("b", 1, "images"))).to.deep.equal({
      ran: ["images", "release", "b"],
      left: ["a (the stage release failed)"],
    });
  });
});
