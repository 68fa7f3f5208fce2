import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { planInactiveLimit } from "../src/plan/inactive-limit.ts";

const plain = renderConfig("default", {}, []);
const withOwn = (value: string) =>
  renderConfig("default", { extraConfiguration: [{ name: "inactivelimit", value }] }, []);
const limitsIn = ({ files }: typeof plain) => files["slurm.conf"]?.match(/(?<=^InactiveLimit=).*/gim) ?? [];

describe("the limit for an srun or salloc that is gone", () => {
  const created = planInactiveLimit(plain, undefined, undefined);

  it("applies in a new cluster, and stays", () => {
    expect(limitsIn(created)).to.deep.equal(["600"]);
    expect(planInactiveLimit(plain, created, { config: { hash: created.hash } })).to.deep.equal(created);
  });

  it("does not apply in an upgraded cluster until it sets one", () => {
    expect(planInactiveLimit(plain, plain, undefined)).to.deep.equal(plain);
    expect(planInactiveLimit(plain, undefined, { config: { hash: "a" } })).to.deep.equal(plain);
    expect(limitsIn(planInactiveLimit(withOwn("900"), plain, undefined))).to.deep.equal(["900"]);
  });

  it("is turned off by the spec", () => {
    expect(limitsIn(planInactiveLimit(withOwn("0"), created, undefined))).to.deep.equal(["0"]);
  });
});
