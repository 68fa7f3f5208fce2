import { expect } from "chai";
import { Model, pod } from "./model.ts";

/** Runs until the pod's gate is removed. Returns the seconds that this took, and whether the scheduler then has room for it. */
function release(model: Model, gated = pod(2000)) {
  model.waiting.push(gated);
  model.gated.add(gated.uid);
  const start = model.now;
  for (const step of Array.from({ length: 400 }, () => model.steps).flat()) {
    step();
    if (!model.gated.has(gated.uid)) break;
  }
  return { seconds: (model.now - start) / 1000, fits: model.nodes.some((node) => node.admits(gated)) };
}

describe("a pod's scheduling gate", () => {
  it("is removed only when its loan has made room", () => {
    const { seconds, fits } = release(new Model(2));
    expect([seconds < 10, fits]).to.deep.equal([true, true]);
  });

  it("is removed at once from a small pod while a job holds the node, and from one that no node can hold", () => {
    const model = new Model(1);
    model.nodes[0]!.submit(5120, 4);
    model.run(2);
    expect(release(model, pod(32))).to.deep.equal({ seconds: 1, fits: true });
    expect(release(model, pod(9000))).to.deep.equal({ seconds: 1, fits: false });
  });

  it("is removed after 15 seconds if the pool is full", () => {
    const model = new Model(1);
    model.waiting = [pod(4600)];
    model.run(10);
    expect(release(model)).to.deep.equal({ seconds: 16, fits: false });
  });

  it("outlasts a failover of SLURM, but not a long outage", () => {
    const model = new Model(1);
    model.nodes[0]!.isSlurmUp = false;
    model.run(2);
    expect(release(model).seconds).to.equal(301);
  });

  it("is removed from only one of two pods that count on the same room", () => {
    const model = new Model(1);
    model.waiting = [pod(100), pod(100)];
    model.gated = new Set(model.waiting.map(({ uid }) => uid));
    model.watchPods();
    model.runOperator();
    model.watchPods();
    model.runOperator();
    expect(model.gated.size).to.equal(1);
    model.run(15);
    expect(model.waiting).to.deep.equal([]);
  });
});
