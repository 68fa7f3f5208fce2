import { MAX_ENVIRONMENTS } from "@cluster-os/api";
import { expect } from "chai";
import { FILE, imageOf, Model, V1 } from "./model.ts";

describe("builds of software environments", () => {
  const unreachable = { state: "Failed", reason: "ChannelUnreachable", transient: true } as const;
  let model: Model;
  beforeEach(() => {
    model = new Model();
  });

  it("go to the node with the most memory, and show their progress", () => {
    model.change("b", { memoryBytes: 1 });
    model.apply({ file: FILE, cuda: "12.4" });
    expect(model.desired.builds[0]?.request).to.deep.include({ channels: ["conda-forge"], cuda: "12.4" });
    model.reportBuild({ state: "Running", stage: "Downloading", message: "3 of 9" });
    expect(model.status).to.include({ stage: "Downloading", message: "3 of 9", buildNode: "b" });
    expect(model.status.conditions?.map(({ status }) => status).join()).to.equal("True,False,False,False");
  });

  it("keep the key that earlier releases stored, so that an upgrade builds nothing", () => {
    model.apply({
      file: "channels: [lab]\ndependencies: [a=1=h_0, appnope, pip: [-i https://x.example, b@https://x.example/b.whl]]",
    });
    expect(model.desired.builds[0]?.request?.channels).to.deep.equal(["lab", "conda-forge"]);
    expect(model.desired.builds[0]?.lockKey).to.equal("f6f6a4b2dff25085");
  });

  it("wait for an upgraded node if an old one would misread them", () => {
    model.apply({ file: "a\n-c pins.txt", includes: [{ path: "pins.txt", text: "a<2" }] });
    expect(model.status.message).to.contain("Finish the upgrade");
    model.change("b", { report: { images: [], buildsSources: true } });
    expect(model.desired.builds[0]).to.nested.include({ node: "b", "request.pip.constraints[0]": "a<2" });
  });

  it("start again when a local package changes", () => {
    const keys = ["a", "b"].map((digit) => {
      model.change("a", { report: { images: [], buildsSources: true } });
      model.apply({ file: ".", uploads: [{ path: ".", fileName: "x.tar.gz", sha256: digit.repeat(64) }] });
      return model.desired.builds[0]?.lockKey;
    });
    expect(keys[0]).not.to.equal(keys[1]);
  });

  it("run one at a time on a node", () => {
    for (const name of ["x", "y", "science"]) model.apply({ file: FILE }, name);
    expect(model.builders).to.deep.equal(["a", "b"]);
    expect(model.status.message).to.contain("another environment's build");
    model.reportBuild({ state: "Succeeded", image: imageOf(V1) });
    expect(model.status.buildNode).to.equal("a");
  });

  for (const [change, message] of [
    [{ report: undefined }, "Install the package"],
    [{ hasStorage: false }, "shared file system"],
  ] as const) {
    it(`report why they cannot start: ${message}`, () => {
      for (const name of ["a", "b"]) model.change(name, change);
      model.apply({ file: FILE });
      expect(model.builders).to.deep.equal([]);
      expect(model.status.message).to.contain(message);
    });
  }

  it("move to another node, with the same lock, when their node is lost", () => {
    model.apply({ file: FILE });
    const lockKey = model.desired.builds[0]?.lockKey;
    model.change("a", { isReady: false, since: model.now });
    expect(model.builders).to.deep.equal(["a"]);
    model.step(30);
    expect(model.status.message).to.contain("Node a was lost");
    model.step(10);
    expect(model.desired.builds[0]).to.include({ node: "b", lockKey });
  });

  it("are taken from a node that never starts or never finishes", () => {
    model.apply({ file: FILE });
    model.waitHours(2);
    model.reportBuild({ state: "Running" });
    model.waitHours(12);
    expect(model.events).to.deep.equal(["BuildStarted", "NotStarted", "BuildStarted", "TimedOut"]);
  });

  it("stop after four transient failures, and start again when the settings change", () => {
    model.apply({ file: FILE });
    const seen = [1, 2, 3, 4].map(() => {
      const [node] = model.builders;
      model.reportBuild(unreachable);
      const { stage } = model.status;
      model.step(120);
      return `${node} ${stage}`;
    });
    expect(seen).to.deep.equal(["a Retrying", "b Retrying", "a Retrying", "b Failed"]);
    expect(model.builders).to.deep.equal([]);
    const url = "http://example.org";
    model.configuration = { proxy: { url }, environments: { mirrors: [{ channel: "conda-forge", url }] } };
    model.step();
    expect(model.desired.builds[0]?.settings).to.deep.include({
      mirrors: { "conda-forge": url },
      proxy: { http: url, https: url, noProxy: [] },
    });
  });

  it("keep the previous version and the solver's words after a failure, and retry on request", () => {
    model.release(V1);
    const file = "dependencies: [nupmy]";
    model.apply({ file });
    model.reportBuild({ state: "Failed", stage: "Solving", reason: "Unsolvable", message: "No candidates" });
    model.sync("a");
    model.waitHours(3);
    expect(model.status).to.include({ stage: "Failed", id: V1 });
    expect(model.status.message).to.contain("No candidates");
    expect(model.images).to.deep.equal([V1]);
    model.apply({ file, revision: 1 });
    expect(model.builders).to.deep.equal(["a"]);
  });

  it("are not repeated for a comment, a setting, or a mistake that is taken back", () => {
    model.release(V1);
    model.apply({ file: "dependencies: [" });
    expect(model.status).to.include({ stage: "Failed", id: V1 });
    model.configuration = { proxy: { url: "http://example.org" } };
    model.apply({ file: `# ours\n${FILE}`, revision: 1, kernel: false });
    expect(model.status).to.include({ stage: "Ready", kernel: false });
  });

  it("ignore the result for an earlier spec", () => {
    model.apply({ file: FILE });
    const id = model.desired.builds[0]?.id ?? "";
    model.apply({ file: "dependencies: [scipy]" });
    model.change("a", { report: { images: [], build: { id, state: "Succeeded", image: imageOf(V1) } } });
    expect(model.images).to.deep.equal([]);
  });

  it("verify an imported image before any node mounts it", () => {
    const image = { id: V1, digest: imageOf(V1).digest };
    model.apply({ image });
    expect(model.desired.builds[0]).to.deep.include({ image });
    expect(model.images).to.deep.equal([]);
    model.reportBuild({ state: "Succeeded", image: { ...imageOf(V1), hasKernel: false } });
    model.sync("a", "b");
    expect(model.status).to.include({ id: V1, kernel: false });
    expect(model.status.notes?.join()).to.contain("ipykernel");
  });

  it("are rejected above the limit of environments", () => {
    const image = imageOf(V1);
    for (let index = 0; index < MAX_ENVIRONMENTS; index++) model.apply({ image }, `e${index}`);
    model.apply({ image });
    expect(model.status.message).to.contain("at most 64");
  }).timeout(60_000);
});
