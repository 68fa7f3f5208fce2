import { readFileSync } from "node:fs";
import type { CephStatus } from "@cluster-os/storage";
import { expect } from "chai";
import { Evictions } from "../../src/ceph/evictions.ts";
import { TestNode } from "./node.ts";

const RECORDED = new URL("../../../../libs/storage/test/ceph/golden/three-nodes.json", import.meta.url);
const HUB = "/mount/system/jupyterhub/hub.lock.evict";

interface Options {
  readonly path?: string;
  readonly pauseMs?: number;
  readonly isAvailable?: (pass: number) => boolean;
}

/** Runs 15 passes, each of which reads `request`. Returns the evictions with their times in seconds. */
async function evicted(request: (pass: number) => string, options: Options = {}): Promise<string[]> {
  const { path = HUB, pauseMs = 10_000, isAvailable = () => true } = options;
  using test = new TestNode();
  const found: string[] = [];
  test.onRun = (line) => void found.push(`${test.now / 1000} ${line.replace(/.* tell /, "")}`);
  const evictions = new Evictions(test.node, "/mount");
  for (let pass = 0; pass < 15; pass++) {
    const recorded = JSON.parse(readFileSync(RECORDED, "utf8")) as { status: CephStatus };
    if (!isAvailable(pass)) recorded.status.pgmap.pgs_by_state.push({ state_name: "peering", count: 1 });
    test.responses = recorded;
    test.files.set(path, request(pass));
    await evictions.reconcile();
    test.now += pauseMs;
  }
  return found;
}

describe("a request to evict a lock's holder", () => {
  const renewed = (pass: number): string => `client4123 ${1000 + pass}\n`;

  it("is executed once it has been renewed for 90 seconds", async () => {
    for (const path of [HUB, "/mount/system/slurm-accounting/lock.evict"])
      expect(await evicted(renewed, { path })).to.deep.equal(["90 mds.0 client evict id=4123"]);
    expect(await evicted(renewed, { pauseMs: 2_000 })).to.deep.equal([]);
  });

  it("has no effect once the successor has gone, or has lost the API", async () => {
    expect(await evicted(() => renewed(0))).to.deep.equal([]);
    expect(await evicted((pass) => renewed(Math.min(pass, 8)))).to.deep.equal([]);
    expect(await evicted((pass) => (pass === 7 ? "" : renewed(pass)))).to.deep.equal([]);
  });

  it("starts again with another holder", async () => {
    expect(await evicted((pass) => `client${pass < 7 ? 1 : 2} ${pass}\n`)).to.deep.equal([]);
  });

  it("does not count the time in which storage stalls or recovers", async () => {
    expect(await evicted(renewed, { pauseMs: 70_000 })).to.deep.equal([]);
    expect(await evicted(renewed, { isAvailable: (pass) => pass !== 7 })).to.deep.equal([]);
  });

  it("must name exactly one client", async () => {
    for (const client of ["client0", "client", "client-1", "client1 --help", "", `client${"9".repeat(30)}`])
      expect(await evicted((pass) => `${client} ${pass}\n`), client).to.deep.equal([]);
  });
});
