import { generateIdentity } from "@cluster-os/identity";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { NoIndexLeftError, takeIndex } from "../../src/server/admission/admissions.ts";

const nodes = Array.from({ length: 4 }, (_, at) => generateIdentity(seededRng(80 + at)).nodeId);

describe("node indexes allocated in the API", () => {
  let fake: FakeApiServer;
  let kube: KubeClient;

  beforeEach(async () => {
    fake = await FakeApiServer.start(Object.values(RESOURCES));
    kube = new KubeClient(fake.connection, { userAgent: "test" });
  });
  afterEach(async () => {
    kube[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  it("are unique under concurrent admissions, and stable when a node repeats its request", async () => {
    const takeAll = () => Promise.all([...nodes, ...nodes].map((nodeId) => takeIndex(kube, nodeId, 9, [])));
    const taken = await takeAll();
    expect(taken.slice(0, 4).toSorted()).to.deep.equal([1, 2, 3, 4]);
    expect(taken.slice(4)).to.deep.equal(taken.slice(0, 4));
    expect(await takeAll()).to.deep.equal(taken);
  });

  it("are denied when the address plan is exhausted", async () => {
    const outcomes = await Promise.allSettled(nodes.map((nodeId) => takeIndex(kube, nodeId, 3, [])));
    const rejected = outcomes.filter(({ status }) => status === "rejected") as PromiseRejectedResult[];
    expect(rejected.map(({ reason }) => reason as unknown)).to.have.length(1);
    expect(rejected[0]?.reason).to.be.instanceOf(NoIndexLeftError);
  });
});
