import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { planSharing } from "../src/plan/sharing.ts";

const published = (spec: object) => renderConfig("default", spec, []);

describe("the sharing mode", () => {
  it("is Pool in a new cluster, and stays so", () => {
    expect(planSharing(undefined, undefined, undefined)).to.equal("Pool");
    expect(planSharing(undefined, published({ sharing: "Pool" }), undefined)).to.equal("Pool");
    expect(planSharing(undefined, undefined, { sharing: "Pool", config: { hash: "a" } })).to.equal("Pool");
  });

  it("stays Fixed in an upgraded cluster until it opts in, also without its ConfigMap", () => {
    expect(planSharing(undefined, published({}), undefined)).to.equal("Fixed");
    expect(planSharing(undefined, undefined, { config: { hash: "a" } })).to.equal("Fixed");
    expect(planSharing("Pool", published({}), undefined)).to.equal("Pool");
  });
});
