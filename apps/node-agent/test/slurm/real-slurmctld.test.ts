import { expect } from "chai";
import { runOnDebian } from "./support/on-debian.ts";

describe("slurm: a slurmctld that does not hear all that it is told", function () {
  this.timeout(120_000);
  let seen: Readonly<Record<string, unknown>>;

  before(async function () {
    const printed = await runOnDebian("lose-words.ts");
    if (printed === undefined) return this.skip();
    seen = printed as typeof seen;
  });

  it("runs with what is desired in the end, though it read another configuration late", () => {
    expect(seen).to.include({ late: "32", afterwards: "31" });
  });

  it("begins another file of the jobs that have ended, when it is told again", () => {
    expect(seen).to.deep.include({ aside: ["completions.00000001"], isNew: true });
  });
});
