import { renderConfig } from "@cluster-os/slurm";
import { expect } from "chai";
import { planSharing, planStorageCaches } from "../src/plan/sharing.ts";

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

describe("the reserve for storage's caches", () => {
  it("is Scaled in a new cluster, and stays so", () => {
    const status = { storageCaches: "Scaled", config: { hash: "a" } } as const;
    expect(planStorageCaches(undefined, undefined, undefined)).to.equal("Scaled");
    expect(planStorageCaches(undefined, published({ storageCaches: "Scaled" }), undefined)).to.equal(
      "Scaled",
    );
    expect(planStorageCaches(undefined, undefined, status)).to.equal("Scaled");
  });

  it("does not grow in an upgraded cluster until it opts in", () => {
    expect(planStorageCaches(undefined, published({ sharing: "Pool" }), undefined)).to.equal("Minimal");
    expect(planStorageCaches(undefined, undefined, { config: { hash: "a" } })).to.equal("Minimal");
    expect(planStorageCaches("Scaled", published({}), undefined)).to.equal("Scaled");
  });
});
