import type { SlurmNodeSettings } from "@cluster-os/api";
import type { RegisteredNode } from "@cluster-os/slurm";
import { expect } from "chai";
import { RegistrationPace } from "../../src/roles/slurm/registered.ts";

const OLD: SlurmNodeSettings = { cpus: 2, memoryMib: 500, features: [] };
const NEW: SlurmNodeSettings = { cpus: 1, memoryMib: 400, features: [] };
const names = (count: number) => Array.from({ length: count }, (_, at) => `n-${String(at).padStart(2, "0")}`);
const desiredFor = (settings: SlurmNodeSettings, count: number) =>
  Object.fromEntries(names(count).map((name) => [name, settings]));
const idle = (name: string, settings = OLD): RegisteredNode => ({
  name,
  states: ["IDLE", "DYNAMIC_NORM"],
  reason: "",
  reasonBy: "",
  comment: "",
  settings,
});

describe("the rate of changes to node registrations", () => {
  const due = (
    pace: RegistrationPace,
    desired: ReturnType<typeof desiredFor>,
    nodes: readonly RegisteredNode[],
    atS: number,
  ) => pace.plan(desired, nodes, atS * 1000).actions.map(({ node }) => node);

  it("deletes one node of a small cluster at a time, and the next once it is back", () => {
    const pace = new RegistrationPace();
    const desired = desiredFor(NEW, 3);
    expect(
      due(
        pace,
        desired,
        names(3).map((name) => idle(name)),
        0,
      ),
    ).to.deep.equal(["n-00"]);
    pace.done("n-00", desired, 0);
    expect(due(pace, desired, [idle("n-01"), idle("n-02")], 10)).to.deep.equal([]);
    expect(due(pace, desired, [idle("n-00", NEW), idle("n-01"), idle("n-02")], 20)).to.deep.equal(["n-01"]);
  });

  it("does not wait forever for a node that does not return", () => {
    const pace = new RegistrationPace();
    const desired = desiredFor(NEW, 3);
    pace.done("n-00", desired, 0);
    expect(due(pace, desired, [idle("n-01"), idle("n-02")], 60)).to.deep.equal(["n-01"]);
  });

  it("deletes a tenth of a large cluster, and all removed nodes at once", () => {
    const nodes = names(40).map((name) => idle(name));
    expect(due(new RegistrationPace(), desiredFor(NEW, 40), nodes, 0)).to.have.length(4);
    expect(due(new RegistrationPace(), {}, nodes, 0)).to.have.length(40);
  });

  it("pauses for a node that registered unchanged, unless its desired settings change", () => {
    const pace = new RegistrationPace();
    const desired = desiredFor(NEW, 1);
    pace.done("n-00", desired, 0);
    expect(due(pace, desired, [idle("n-00")], 30)).to.deep.equal([]);
    expect(due(pace, desired, [idle("n-00")], 600)).to.deep.equal(["n-00"]);
    expect(due(pace, desiredFor({ ...NEW, cpus: 3 }, 1), [idle("n-00")], 30)).to.deep.equal(["n-00"]);
  });

  it("does not pause for a node that SLURM rejected during a change that was undone", () => {
    const pace = new RegistrationPace();
    const desired = desiredFor(NEW, 1);
    const rejected = {
      ...idle("n-00", NEW),
      states: ["IDLE", "DRAIN", "DYNAMIC_NORM"],
      reason: "CoreSpec differ",
      reasonBy: "slurm",
    };
    pace.done("n-00", desired, 0);
    due(pace, desiredFor(OLD, 1), [rejected], 10);
    expect(due(pace, desired, [rejected], 20)).to.deep.equal(["n-00"]);
  });
});
