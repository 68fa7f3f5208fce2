import { environmentVariantOf, type Architecture } from "@cluster-os/api";
import { expect } from "chai";
import { planClaims, STORAGE_CLASS } from "../../src/environments/claims.ts";
import { ASSIGNED_PROVISIONER } from "../../src/volumes/objects.ts";
import { FILE, imageOf, Model, V1, V2 } from "./model.ts";

const ARM_DIGEST = `sha256:${"a".repeat(64)}`;
const UNSOLVABLE = { state: "Failed", reason: "Unsolvable", message: "No candidates for mkl" } as const;

describe("software environments on several architectures", () => {
  let model: Model;
  beforeEach(() => {
    model = new Model();
  });

  const variant = (architecture: Architecture) => environmentVariantOf(model.status, architecture);
  const buildOf = (architecture: Architecture) => model.desiredFor(architecture).builds[0];

  /** Finishes the build with the ID that it was given, or else with V1 as the lock's hash. */
  function finish(architecture: Architecture): string {
    const id = buildOf(architecture)?.request?.id ?? V1;
    const image = { ...imageOf(id), ...(architecture === "arm64" && { digest: ARM_DIGEST }) };
    model.reportBuild({ state: "Succeeded", image }, architecture);
    model.sync(...(architecture === "arm64" ? ["pi", "pi"] : ["a", "b", "a", "b"]));
    return id;
  }

  function releaseOnBoth(): void {
    model.release(V1);
    model.join("pi", "arm64");
    finish("arm64");
  }

  /** The node affinity of a new claim's volume, after the label that every volume requires. */
  function claimAffinity(): unknown {
    const annotations = { [ASSIGNED_PROVISIONER]: STORAGE_CLASS.provisioner };
    const metadata = { name: "science", namespace: "lab", uid: "1", annotations };
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata,
      spec: { accessModes: ["ReadOnlyMany"] },
    };
    const [action] = planClaims([claim], [], model.plans).actions;
    if (action?.kind !== "create-volume") return undefined;
    const affinity = action.volume.spec.nodeAffinity as
      { required: { nodeSelectorTerms: [{ matchExpressions: object[] }] } } | undefined;
    return affinity?.required.nodeSelectorTerms[0].matchExpressions.slice(1);
  }
  const onlyOn = (...values: string[]) => [{ key: "kubernetes.io/arch", operator: "In", values }];

  it("adds nothing in a cluster that has only amd64", () => {
    model.apply({ file: FILE });
    expect(buildOf("amd64")?.request).not.to.have.property("id");
    finish("amd64");
    expect(model.plans).to.have.length(1);
    expect(model.desired).not.to.have.property("foreign");
    expect(model.status).not.to.have.property("architectures");
    expect(claimAffinity()).to.deep.equal([]);
  });

  it("builds for the first node of another architecture at the same path, and changes no existing image", () => {
    model.release(V1);
    const { desired, records } = model;
    model.join("pi", "arm64");
    expect(buildOf("arm64")).to.nested.include({ node: "pi", "request.id": V1 });
    expect(model.status).to.include({ stage: "Ready", id: V1, nodes: "2/2" });
    finish("arm64");
    expect(variant("arm64")).to.include({ stage: "Ready", id: V1, nodes: "1/1" });
    expect(model.desiredFor("arm64").images.map(({ digest }) => digest)).to.deep.equal([ARM_DIGEST]);
    expect(model.desired).to.deep.include(desired);
    expect(model.records).to.deep.equal(records);
    expect(JSON.stringify(model.desired)).not.to.contain(ARM_DIGEST);
    expect(claimAffinity()).to.deep.equal(onlyOn("amd64", "arm64"));
  });

  it("builds a new version on both at once, with one ID and separate locks", () => {
    releaseOnBoth();
    model.apply({ file: FILE, revision: 7 });
    expect(buildOf("amd64")?.lockKey).not.to.equal(buildOf("arm64")?.lockKey);
    const id = finish("arm64");
    expect(id).not.to.equal(V1);
    expect(model.status).to.include({ stage: "Pending", id: V1 });
    expect(finish("amd64")).to.equal(id);
    expect(model.status).to.include({ stage: "Ready", id });
  });

  it("waits for the ID of a build that started before the other architecture joined", () => {
    model.apply({ file: FILE });
    model.join("pi", "arm64");
    expect(variant("arm64")?.message).to.contain("Waiting for the build on node a");
    expect(claimAffinity()).to.equal(undefined);
    finish("amd64");
    expect(buildOf("arm64")?.request?.id).to.equal(V1);
  });

  it("gives no build with an ID to a node of an older release", () => {
    model.join("pi", "arm64");
    for (const name of ["a", "b"]) model.change(name, { acceptsId: false });
    model.apply({ file: FILE });
    expect(variant("amd64")?.message).to.contain("Finish the upgrade");
    model.change("b", { acceptsId: true });
    expect(model.builders).to.deep.equal(["b"]);
  });

  it("stays Ready if one architecture cannot be solved, reports why, and retries only that one", () => {
    model.release(V1);
    model.join("pi", "arm64");
    model.reportBuild(UNSOLVABLE, "arm64");
    expect(model.status.stage).to.equal("Ready");
    expect(variant("arm64")).to.include({ stage: "Failed", reason: "Unsolvable" });
    expect(variant("arm64")?.message).to.contain("mkl");
    expect(model.events.at(-1)).to.equal("Unsolvable");
    expect(model.desiredFor("arm64").foreign).to.nested.include({ "environments[0].default": V1 });
    expect(claimAffinity()).to.deep.equal(onlyOn("amd64"));
    model.apply({ file: FILE, revision: 1, retry: 1 });
    expect([model.builders, buildOf("arm64")?.request?.id]).to.deep.equal([[], V1]);
  });

  it("keeps the previous version for the architecture whose update fails", () => {
    releaseOnBoth();
    model.apply({ file: FILE, revision: 7 });
    model.reportBuild(UNSOLVABLE);
    const id = finish("arm64");
    model.waitHours(6);
    expect(model.status).to.include({ stage: "Ready", id });
    expect(variant("amd64")).to.include({ stage: "Failed", id: V1 });
    expect([model.images, model.desired.remove]).to.deep.equal([[V1], []]);
    expect(model.desiredFor("arm64").remove.map((one) => one.id)).to.deep.equal([V1]);
    expect(claimAffinity()).to.deep.equal(onlyOn("amd64"));
  });

  it("works in a cluster that has only arm64", () => {
    model.join("pi", "arm64");
    model.leave("a", "b");
    model.apply({ file: FILE });
    expect(finish("arm64")).to.equal(V1);
    expect(model.status).to.include({ stage: "Ready", id: V1, digest: ARM_DIGEST });
    expect(model.status.storePath).to.match(/environments\/arm64\/1{16}$/);
    expect(model.status.architectures).to.have.length(1);
    expect([model.images, model.builders]).to.deep.equal([[], []]);
  });

  it("has the remaining nodes delete the images of an architecture that has left", () => {
    releaseOnBoth();
    model.leave("pi");
    expect(variant("arm64")).to.include({ stage: "Unused", id: V1 });
    model.delete();
    model.waitHours(6);
    expect(model.status.architectures).to.equal(undefined);
    expect(model.desired.foreign?.remove).to.have.length(1);
    expect(model.desired.foreign?.remove[0]).to.include({ id: V1, architecture: "arm64" });
  });

  it("adopts the images of both from the status, as after a restore", () => {
    releaseOnBoth();
    const before = [model.desired, model.desiredFor("arm64")];
    model.stored.clear();
    model.step();
    expect([model.desired, model.desiredFor("arm64")]).to.deep.equal(before);
  });

  it("verifies an imported image only on its own architecture", () => {
    model.join("pi", "arm64");
    const arm64Image = { id: V2, digest: ARM_DIGEST };
    model.apply({ arm64Image });
    expect([model.builders, buildOf("arm64")?.image]).to.deep.equal([[], arm64Image]);
    expect(variant("amd64")).to.include({ stage: "Failed", reason: "NotImported" });
  });
});
