import type { PathCarries } from "@cluster-os/mesh";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { PathWatch } from "../../src/mesh/path-watch.ts";

const MINUTE_MS = 60_000;

/** A mesh whose interfaces allow one size, over a network that carries another. */
class Mesh {
  allowed = 8920;
  carried = 8920;
  peers = ["n-b", "n-c"];
  silent: string | undefined;
  now = 0;
  looks: string[] = [];
  mtu: number | undefined;
  limits = 0;
  readonly watch = new PathWatch({
    peers: () => this.peers.map((name) => ({ name, address: name })),
    mtu: () => this.mtu,
    look: (address, bytes) => Promise.resolve(this.#look(address, bytes)),
    onLimit: () => {
      this.limits += 1;
      this.apply();
    },
    clock: { now: () => this.now, wallTime: () => 0 },
    logger: silentLogger,
  });

  /** What the mesh's own loop does. */
  apply(): void {
    this.mtu = this.watch.mtuWithin(this.allowed);
  }

  async rounds(count: number): Promise<readonly string[]> {
    this.looks = [];
    for (let round = 0; round < count; round += 1) {
      this.now += 15_000;
      await this.watch.round(new AbortController().signal);
    }
    return this.looks;
  }

  #look(address: string, bytes: number): PathCarries {
    this.looks.push(`${address} ${bytes}`);
    if (address === this.silent) return "none";
    return bytes <= this.carried ? "all" : "small";
  }
}

describe("packets of full size through the mesh", () => {
  it("are tried once at each peer, then seldom; sooner at one that answers nothing, and at a new one", async () => {
    const mesh = new Mesh();
    expect(await mesh.rounds(2), "before the mesh is up").to.deep.equal([]);
    mesh.apply();
    mesh.silent = "n-c";
    expect(await mesh.rounds(3)).to.deep.equal(["n-b 8920", "n-c 8920"]);
    mesh.peers.push("n-d");
    expect(await mesh.rounds(1)).to.deep.equal(["n-d 8920"]);
    mesh.silent = undefined;
    expect(await mesh.rounds(4)).to.deep.equal(["n-c 8920"]);
    mesh.now += 30 * MINUTE_MS;
    expect(await mesh.rounds(1)).to.have.length(3);
    expect(mesh.watch.problem).to.equal(undefined);
  });

  for (const { carried, settled, steps } of [
    { carried: 1420, settled: 1420, steps: 1 },
    { carried: 1400, settled: 1280, steps: 2 },
    { carried: 1000, settled: 1280, steps: 2 },
  ]) {
    it(`that do not arrive get smaller: ${settled} bytes where ${carried} are carried`, async () => {
      const mesh = new Mesh();
      mesh.carried = carried;
      mesh.apply();
      await mesh.rounds(1);
      expect(mesh.mtu, "one look may be wrong").to.equal(8920);
      await mesh.rounds(30);
      expect(mesh.mtu).to.equal(settled);
      expect(mesh.limits, "each is said once").to.equal(steps);
      expect(mesh.watch.problem)
        .to.match(/do not reach n-[bc] /)
        .and.include(`is limited to ${settled} bytes`);
    });
  }

  it("are tried anew once the interface is set to another size", async () => {
    const mesh = new Mesh();
    mesh.carried = 1420;
    mesh.apply();
    await mesh.rounds(4);
    mesh.allowed = 1420;
    mesh.apply();
    expect(mesh.watch.problem).to.equal(undefined);
    expect(await mesh.rounds(2)).to.deep.equal(["n-b 1420", "n-c 1420"]);
    expect(mesh.mtu).to.equal(1420);
  });
});
