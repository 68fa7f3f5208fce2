import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { parseTracking, renderConfig, renderSources } from "../src/index.ts";

const BUILD_TREE = join(import.meta.dirname, "../../../tools/root-tree/build.sh");

describe("a real chronyd that returns an hour behind, at the lowest address", function () {
  this.timeout(120_000);
  let tree = "";
  before(async function () {
    tree = (await execa(BUILD_TREE, ["--path"])).stdout;
    if (process.getuid?.() === 0 && existsSync(tree)) return;
    console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
    this.skip();
  });

  async function tracking(isServer: boolean) {
    const network = "10.86.0.0/16";
    const running = renderConfig({ address: "10.86.0.2", network, isServer: true });
    const returning =
      renderConfig({ address: "10.86.0.1", network, isServer }) +
      renderSources({ outside: [], servers: ["10.86.0.2"] });
    const script = join(import.meta.dirname, "returning-server.sh");
    const options = { timeout: 100_000, killSignal: "SIGKILL" } as const;
    return (await execa(script, [tree, running, returning], options)).stdout;
  }

  it("keeps its wrong time if it serves at once, and takes the other's while it only follows", async () => {
    const [serving, following] = await Promise.all([tracking(true), tracking(false)]);
    expect(parseTracking(serving)).to.include({ isOwnClock: true });
    expect(parseTracking(following)).to.include({ source: "10.86.0.2" });
    // The last offset in seconds, which chronyd would correct if it were allowed to.
    expect(Number(following.split(",")[5])).to.be.closeTo(-3_600, 60);
  });
});
