import type { PathProbeResult } from "@cluster-os/mesh";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { PathWatch } from "../../src/mesh/path-watch.ts";

const MINUTE_MS = 60_000;

/** A mesh whose interfaces allow one MTU, over a network with another path MTU. */
class Mesh {
  allowed = 8920;
  pathMtu = 8920;
  peers = ["n-b", "n-c"];
  unresponsive: string | undefined;
  now = 0;
  probes: string[] = [];
  mtu: number | undefined;
  limits = 0;
  readonly watch = new PathWatch({
    peers: () => this.peers.map((name) => ({ name, address: name })),
    mtu: () => this.mtu,
    probe: (address, bytes) => Promise.resolve(this.#probe(address, bytes)),
    onLimit: () => {
      this.limits += 1;
      this.apply();
    },
    clock: { now: () => this.now, wallTime: () => 0 },
    logger: silentLogger,
  });

  /** Applies the MTU, as the mesh controller does. */
  apply(): void {
    this.mtu = this.watch.mtuWithin(this.allowed);
  }

  async runPasses(count: number): Promise<readonly string[]> {
    this.probes = [];
    for (let pass = 0; pass < count; pass += 1) {
      this.now += 15_000;
      await this.watch.round(new AbortController().signal);
    }
    return this.probes;
  }

  #probe(address: string, bytes: number): PathProbeResult {
    this.probes.push(`${address} ${bytes}`);
    if (address === this.unresponsive) return "none";
    return bytes <= this.pathMtu ? "all" : "small";
  }
}

describe("the mesh's path MTU", () => {
  it("is probed once for each peer and then rarely, but sooner for an unresponsive or new peer", async () => {
    const mesh = new Mesh();
    expect(await mesh.runPasses(2), "before the mesh is up").to.deep.equal([]);
    mesh.apply();
    mesh.unresponsive = "n-c";
    expect(await mesh.runPasses(3)).to.deep.equal(["n-b 8920", "n-c 8920"]);
    mesh.peers.push("n-d");
    expect(await mesh.runPasses(1)).to.deep.equal(["n-d 8920"]);
    mesh.unresponsive = undefined;
    expect(await mesh.runPasses(4)).to.deep.equal(["n-c 8920"]);
    mesh.now += 30 * MINUTE_MS;
    expect(await mesh.runPasses(1)).to.have.length(3);
    expect(mesh.watch.problem).to.equal(undefined);
  });

  for (const { pathMtu, settled, steps } of [
    { pathMtu: 1420, settled: 1420, steps: 1 },
    { pathMtu: 1400, settled: 1280, steps: 2 },
    { pathMtu: 1000, settled: 1280, steps: 2 },
  ]) {
    it(`lowers the interface's MTU to ${settled} bytes if it is ${pathMtu}`, async () => {
      const mesh = new Mesh();
      mesh.pathMtu = pathMtu;
      mesh.apply();
      await mesh.runPasses(1);
      expect(mesh.mtu, "one failed probe is not enough").to.equal(8920);
      await mesh.runPasses(30);
      expect(mesh.mtu).to.equal(settled);
      expect(mesh.limits, "each limit is reported once").to.equal(steps);
      expect(mesh.watch.problem)
        .to.match(/do not reach n-[bc] /)
        .and.include(`is limited to ${settled} bytes`);
    });
  }

  it("is probed again after the interface's MTU changed", async () => {
    const mesh = new Mesh();
    mesh.pathMtu = 1420;
    mesh.apply();
    await mesh.runPasses(4);
    mesh.allowed = 1420;
    mesh.apply();
    expect(mesh.watch.problem).to.equal(undefined);
    expect(await mesh.runPasses(2)).to.deep.equal(["n-b 1420", "n-c 1420"]);
    expect(mesh.mtu).to.equal(1420);
  });
});
