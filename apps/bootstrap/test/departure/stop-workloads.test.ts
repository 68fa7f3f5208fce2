import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { stopWorkloads } from "../../src/departure/stop-workloads.ts";

describe("stopping a revoked node's workloads", () => {
  function setUp() {
    const calls: string[] = [];
    const record = (what: string) => () => Promise.resolve(void calls.push(what));
    return {
      done: calls,
      work: {
        stopLoops: record("loops"),
        stopMesh: record("mesh"),
        haltKubernetes: record("kubernetes"),
        logger: silentLogger,
      },
    };
  }

  it("stops the loops that would restart them, then the mesh, then Kubernetes", async () => {
    const { done: calls, work } = setUp();
    await stopWorkloads(work, new AbortController().signal);
    expect(calls).to.deep.equal(["loops", "mesh", "kubernetes"]);
  });

  it("stops trying when bootstrap stops", async () => {
    const { done: calls, work } = setUp();
    const stopping = new AbortController();
    const stopMesh = (): Promise<void> => {
      setImmediate(() => stopping.abort());
      return Promise.reject(new Error("busy"));
    };
    await stopWorkloads({ ...work, stopMesh }, stopping.signal);
    expect(calls).to.deep.equal(["loops"]);
  });
});
