import { expect } from "chai";
import { runOnDebian } from "./support/on-debian.ts";

describe("lending from the real SLURM", function () {
  this.timeout(600_000);
  let seen: Record<string, Record<string, unknown>>;

  before(async function () {
    const printed = await runOnDebian("lending.ts", "lending.sh");
    if (printed === undefined) return this.skip();
    seen = printed as typeof seen;
  });

  it("holds memory in the owner's name, and a CPU only for the loan that needs one", () => {
    expect(seen["granted"]).to.deep.equal({
      jobs: "ada 300M UNLIMITED pod default/a\nroot 200M UNLIMITED pod default/b\nroot 100M UNLIMITED pod default/c",
      isGranted: [true, true, true],
      free: { cpus: 1, memoryMib: 400 },
    });
  });

  it("queues a loan while a job holds the rest of the node", () => {
    expect(seen["queued"]).to.deep.equal([true, true, false]);
  });

  it("requeues the job that got the memory of a cancelled loan, and restores the loan", () => {
    expect(seen["cancelled"]).to.include({ hasRun: false, owners: "root\nroot\nada" });
    expect(seen["cancelled"]?.["output"]).to.contain("pods use its memory");
  });

  it("keeps counting a cancelled loan against its owner's limit, although a job took its license", () => {
    expect(seen["limited"]).to.include({ loan: "grace user-limit.grace.jobs:1", next: "PD" });
    expect(seen["limited"]?.["licenses"]).to.include("Total=1 Used=1 ");
  });

  it("does not delete a node that has suspended jobs", () => {
    expect(seen["deletions"]).to.deep.equal([]);
  });

  it("lets a drain complete, with the loans first in the queue", () => {
    expect(seen["drained"]).to.deep.equal({
      state: "drained",
      priorities: "4294967293\n4294967293\n4294967293",
      isGranted: [true, true, true],
    });
  });

  it("returns everything, also after the node has registered again", () => {
    expect(seen["returned"]).to.deep.equal({ free: { cpus: 2, memoryMib: 1000 }, hasClaim: false });
  });
});
