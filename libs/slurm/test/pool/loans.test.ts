import { expect } from "chai";
import { mib, Model, pod } from "./model.ts";

const loansOf = (model: Model) => model.nodes.flatMap(({ jobs }) => jobs.filter(({ isLoan }) => isLoan));

function oneNode() {
  const model = new Model(1);
  return { model, node: model.nodes[0]! };
}

describe("loans", () => {
  it("seat 20 notebooks of 512 MiB on three PCs with 4 CPUs and 8 GB, beside a batch job", () => {
    const model = new Model(3);
    const owners = Array.from({ length: 20 }, (_, index) => 10_000 + index);
    model.waiting = owners.map((owner) => pod(512, { owner }));
    model.run(90);
    expect(model.waiting).to.deep.equal([]);
    expect(loansOf(model).map(({ owner }) => owner)).to.have.members(owners);
    const jobs = model.nodes.map((node) => node.submit(2048, 4));
    model.run(1);
    expect(jobs.some(({ executes }) => executes)).to.equal(true);
  });

  it("make a job wait for a pod, and return when the pod is gone", () => {
    const { model, node } = oneNode();
    const large = pod(4600);
    model.waiting = [large];
    model.run(8);
    const job = node.submit(4600);
    model.run(60);
    expect([node.pods.includes(large), job.state]).to.deep.equal([true, "pending"]);
    model.remove(large);
    model.run(15);
    expect(job.executes).to.equal(true);
  });

  it("make a pod wait for a job, and report it", () => {
    const { model, node } = oneNode();
    const [job, large] = [node.submit(4600), pod(4600)];
    model.waiting = [large];
    model.run(60);
    expect(model.plan?.notices.get(large.uid)?.note).to.match(
      /4600 MiB from SLURM on n0: job \d+ is in the queue/,
    );
    node.end(job);
    model.run(8);
    expect(node.pods).to.include(large);
  });

  it("move to the node that becomes free first", () => {
    const model = new Model(2);
    for (const node of model.nodes) node.submit(4600);
    model.run(2);
    model.waiting = [pod(4600)];
    model.run(10);
    const other = model.nodes.find(({ jobs }) => jobs.length === 1)!;
    other.jobs = [];
    model.run(10);
    expect([other.pods.length, loansOf(model).length]).to.deep.equal([2, 1]);
  });

  it("move on from a node that the scheduler rejects", () => {
    const model = new Model(3);
    model.filter = ({ name }) => name === "n2";
    model.waiting = [pod(1000)];
    model.run(100);
    expect(model.nodes.map(({ pods, jobs }) => [pods.length, jobs.length])).to.deep.equal([
      [1, 0],
      [1, 0],
      [2, 1],
    ]);
  });

  it("spread the replicas of a Deployment", () => {
    const model = new Model(3);
    model.waiting = [1, 2, 3].map(() => pod(500, { group: "web" }));
    model.run(30);
    expect(model.nodes.map(({ pods }) => pods.length)).to.deep.equal([2, 2, 2]);
  });

  it("fill one node with a small pod for each CPU, and then the next", () => {
    const model = new Model(3);
    model.waiting = Array.from({ length: 6 }, () => pod(256));
    model.run(30);
    expect(model.nodes.map(({ jobs }) => jobs.length)).to.deep.equal([4, 2, 0]);
  });

  it("hold a CPU for each whole CPU that a node's pods request together", () => {
    const { model, node } = oneNode();
    for (const milliCpus of [400, 400, 400, 1000]) {
      model.waiting.push(pod(200, { milliCpus }));
      model.run(10);
    }
    expect([node.pods.length, node.busyCpus]).to.deep.equal([5, 2]);
  });

  it("are not needed by system pods and very small pods, even if jobs hold the node", () => {
    const { model, node } = oneNode();
    node.submit(node.size.memoryMib, 4);
    model.waiting = [pod(64, { isSystem: true }), pod(32), pod(0, { milliCpus: 0 })];
    model.run(10);
    expect([model.waiting, loansOf(model)]).to.deep.equal([[], []]);
  });

  it("come before a running pod may grow", () => {
    const { model, node } = oneNode();
    const small = pod(1000);
    model.waiting = [small];
    model.run(10);
    const job = node.submit(4000);
    model.run(2);
    const before = node.placeholder!.size.memoryMib;
    Object.assign(small, { memoryMib: 3000 });
    model.run(30);
    expect([node.placeholder?.size.memoryMib, node.state?.lentMib]).to.deep.equal([before, 1000]);
    node.end(job);
    model.run(10);
    expect(node.placeholder?.size.memoryMib).to.equal(before - 2000);
  });

  it("are not requested for a pod that no node can hold", () => {
    const { model } = oneNode();
    const huge = pod(6000);
    model.waiting = [huge];
    model.run(5);
    expect([model.plan?.notices.get(huge.uid)?.reason, loansOf(model)]).to.deep.equal(["NoNodeForLoan", []]);
  });

  it("are submitted again ahead of waiting jobs if their job is lost", () => {
    const { model, node } = oneNode();
    model.waiting = [pod(4600)];
    model.run(8);
    const job = node.submit(4600);
    node.end(loansOf(model)[0]);
    model.run(5);
    expect([job.executes, loansOf(model).map(({ state }) => state)]).to.deep.equal([false, ["suspended"]]);
  });

  it("let a drain complete, and are granted on a drained node", () => {
    const { model, node } = oneNode();
    model.waiting = [pod(2000)];
    model.run(8);
    node.isDrained = true;
    model.waiting = [pod(2000)];
    model.run(8);
    expect([node.pods.length, node.started]).to.deep.equal([3, []]);
    node.isDrained = false;
    model.run(3);
    expect(mib(node.started)).to.equal(4000);
  });

  it("are restored for the running pods after the placeholder was deleted", () => {
    const { model, node } = oneNode();
    model.waiting = [pod(4600)];
    model.run(8);
    const job = node.submit(4600);
    node.object = undefined;
    model.run(10);
    expect([job.executes, mib(node.started), node.state?.lentMib]).to.deep.equal([false, 4600, 4600]);
  });
});
