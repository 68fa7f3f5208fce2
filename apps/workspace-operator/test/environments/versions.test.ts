import { clusterNodeObject, type SlurmNodeStatus } from "@cluster-os/api";
import { expect } from "chai";
import { NO_RECORDS } from "../../src/environments/records.ts";
import { jobsOf, NO_JOBS } from "../../src/environments/usage.ts";
import { FILE, imageOf, Model, V1, V2 } from "./model.ts";

describe("versions of a software environment", () => {
  let model: Model;
  const modules = () => model.desired.environments.flatMap(({ versions }) => versions);
  const queue = (lowest: number, highest: number) => ({ jobs: { lowest, highest, versions: [] } });
  const buildSecond = () => {
    model.apply({ file: FILE, revision: 2 });
    model.reportBuild({ state: "Succeeded", image: imageOf(V2) });
    model.sync("a");
  };
  beforeEach(() => {
    model = new Model();
    model.release(V1);
  });

  it("become the default when all ready nodes have them, and Ready when the nodes have switched", () => {
    buildSecond();
    expect(model.status).to.include({ stage: "Distributing", id: V1, nodes: "1/2" });
    expect(modules()).to.deep.equal([V1]);
    model.sync("b");
    expect(model.status).to.include({ stage: "Distributing", id: V2 });
    model.sync("a", "b");
    expect(model.status).to.include({ stage: "Ready", size: "128Mi", nodes: "2/2" });
  });

  for (const change of [{ isReady: false }, { isCordoned: true }]) {
    it(`wait for a node that fails to mount, until it has ${JSON.stringify(change)}`, () => {
      buildSecond();
      model.change("b", { report: { images: [{ id: V2, state: "Failed", message: "disk full" }] } });
      model.waitHours(3);
      expect(model.status.id).to.equal(V1);
      expect(model.status.message).to.contain("Node b: disk full");
      model.change("b", change);
      expect(model.status.id).to.equal(V2);
    });
  }

  it("lose the module and then the image, each after the jobs that were queued before", () => {
    model.release(V2);
    model.step(3000);
    model.usage = queue(5, 9);
    model.waitHours(2);
    expect(modules()).to.include(V1);
    model.usage = queue(10, 12);
    model.waitHours(3);
    expect([modules(), model.images]).to.deep.equal([[V2], [V2, V1]]);
    model.usage = queue(13, 20);
    model.step();
    expect(model.desired.remove.map(({ id }) => id)).to.deep.equal([V1]);
    model.release(V1);
    expect(model.desired.remove).to.deep.equal([]);
  });

  for (const [usage, why] of [
    [{ jobs: undefined }, "reports its jobs"],
    [queue(3, 4), "jobs up to 4"],
    [{ jobs: { ...NO_JOBS, versions: [V1] } }, "jobs that use it"],
    [{ pods: undefined }, "pods have been checked"],
    [{ pods: [{ name: "lab/old", createdAt: 0, versions: [] }] }, "pod lab/old"],
    [{ pods: [{ name: "lab/pinned", createdAt: Infinity, versions: [V1] }] }, "pod lab/pinned"],
    [{ bindings: [{ claim: "lab/science", environment: "science", id: V1 }] }, "claim lab/science"],
  ] as const) {
    for (const how of ["replaced", "deleted"]) {
      it(`stay when ${how}, and report why: ${why}`, () => {
        model.usage = usage;
        if (how === "deleted") model.delete();
        else model.release(V2);
        model.waitHours(5);
        expect(modules()).to.include(V1);
        expect(model.status.versions?.at(-1)?.message).to.contain(why);
        model.usage = { pods: [{ name: "lab/new", createdAt: Infinity, versions: [] }] };
        model.waitHours(2);
        expect(model.images).not.to.include(V1);
      });
    }
  }

  it("are marked for the nodes during deletion, which finishes although the queue is never empty", () => {
    expect(model.desired.environments[0]).not.to.have.property("deleting");
    model.usage = queue(10, 10);
    model.delete();
    model.waitHours(1);
    model.usage = { jobs: { lowest: 11, highest: 11, versions: [V1] } };
    model.waitHours(1);
    expect(model.desired.environments[0]).to.include({ default: V1, deleting: true });
    for (const job of [12, 13, 14]) {
      model.usage = queue(job, job);
      model.waitHours(1);
    }
    expect(model.images).to.deep.equal([]);
  });

  it("go at once if they were never offered", () => {
    model.usage = { ...queue(1, 1), pods: [{ name: "lab/old", createdAt: 0, versions: [] }] };
    buildSecond();
    model.delete();
    expect([model.images, model.desired.remove.map(({ id }) => id)]).to.deep.equal([[V1], [V2]]);
  });

  it("stay while a process uses them", () => {
    model.release(V2);
    model.change("b", { report: { images: [{ id: V1, state: "Mounted", inUse: true }] } });
    model.waitHours(5);
    expect(model.images).to.include(V1);
  });

  it("stay for queued jobs even if the finalizer is removed by force", () => {
    model.usage = queue(1, 1);
    model.objects.clear();
    model.waitHours(5);
    expect(model.desired.environments[0]?.default).to.equal(V1);
    model.usage = {};
    model.waitHours(2);
    expect(model.records.environments).to.deep.equal([]);
  });

  it("stay mounted for another environment with the same packages", () => {
    model.release(V1, "twin");
    model.delete();
    model.waitHours(3);
    expect([model.status.versions, model.images, model.desired.remove]).to.deep.equal([[], [V1], []]);
  });

  it("are restored from the status if the ConfigMap is deleted", () => {
    model.release(V2);
    const { desired } = model;
    model.records = NO_RECORDS;
    model.step();
    expect(model.desired).to.deep.equal(desired);
  });
});

describe("the SLURM queue, as retirement sees it", () => {
  const jobIds = { lowest: 3, highest: 7 };
  const node = (more: Partial<SlurmNodeStatus["controller"]>, status: "True" | "False" = "True") => ({
    ...clusterNodeObject("n-a"),
    status: {
      conditions: [{ type: "Ready", status, reason: "Test", message: "", lastTransitionTime: "" }],
      slurm: { controller: { epoch: 1, running: true, jobIds, jobEnvironments: [V1], ...more } },
    },
  });

  it("comes from the controller, and is empty without SLURM", () => {
    expect(jobsOf([node({})], true)).to.deep.equal({ ...jobIds, versions: [V1] });
    expect(jobsOf([clusterNodeObject("n-a")], false)).to.equal(NO_JOBS);
  });

  for (const [what, nodes] of [
    ["is down", [node({}, "False")]],
    ["has been replaced", [node({}), node({ epoch: 2, running: false })]],
    ["reports no IDs", [node({ jobIds: undefined })]],
    ["cannot read the jobs' scripts", [node({ jobEnvironments: undefined })]],
    ["reports nothing", [clusterNodeObject("n-a")]],
  ] as const) {
    it(`is unknown if the controller ${what}`, () => {
      expect(jobsOf(nodes, true)).to.equal(undefined);
    });
  }
});
