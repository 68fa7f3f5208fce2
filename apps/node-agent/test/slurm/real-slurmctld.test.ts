import { expect } from "chai";
import { runOnDebian } from "./support/on-debian.ts";

describe("slurm: a slurmctld that misses requests", function () {
  this.timeout(120_000);
  let seen: Readonly<Record<string, unknown>>;

  before(async function () {
    const printed = await runOnDebian("dropped-requests.ts");
    if (printed === undefined) return this.skip();
    seen = printed as typeof seen;
  });

  it("ends up with the desired configuration after loading another one late", () => {
    expect(seen).to.include({ late: "32", afterwards: "31" });
  });

  it("reopens the job completion log after a repeated signal", () => {
    expect(seen).to.deep.include({ rotated: ["completions.00000001"], isNew: true });
  });
});
