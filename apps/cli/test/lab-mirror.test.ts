import { expect } from "chai";
import { clusterNodes, FakeLab, FakeMachine, type } from "./support.ts";

describe("up with a conda mirror on the router", () => {
  /** Runs `up` on a cluster that has these mirror URLs, and returns its patches. */
  async function patchesWith(...urls: string[]): Promise<readonly unknown[]> {
    const machines = [1, 2, 3].map((number) => new FakeMachine(number));
    for (const machine of machines) {
      machine.objects.set("/clusternodes", clusterNodes(3));
      const mirrors = urls.map((url) => ({ url }));
      machine.objects.set("/clusterconfigurations/cluster", { spec: { environments: { mirrors } } });
    }
    const mirrorOf = (channel: string) => Promise.resolve(`http://router.example.org/${channel}`);
    const { exitCode } = await type("up", { lab: Object.assign(new FakeLab(...machines), { mirrorOf }) });
    expect(exitCode).to.equal(0);
    const patches = machines
      .flatMap(({ ran }) => ran)
      .flatMap((line) => line.split("patch clusterconfigurations/cluster ").slice(1));
    return patches.map((patch) => JSON.parse(patch) as unknown);
  }

  it("makes it the cluster's mirror", async () => {
    const mirrors = [{ channel: "conda-forge", url: "http://router.example.org/conda-forge" }];
    expect(await patchesWith()).to.deep.equal([{ spec: { environments: { mirrors } } }]);
  });

  it("keeps the mirrors that the user has set", async () => {
    expect(await patchesWith("http://other.example.org/")).to.deep.equal([]);
  });
});
