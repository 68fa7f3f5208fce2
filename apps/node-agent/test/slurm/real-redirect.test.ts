import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { ME } from "./fixtures.ts";

describe("slurm: the redirect to the controller, with real nftables", function () {
  this.timeout(180_000);

  it("is restored after nft flush ruleset", async function () {
    if ((await execa("unshare", ["--net", "nft", "list", "ruleset"], { reject: false })).failed) {
      console.log("      skipped: needs root and nft");
      return this.skip();
    }
    const script = join(import.meta.dirname, "support/flush-ruleset.ts");
    const node = [process.execPath, "--conditions=@cluster-os/source", script];
    const { stdout } = await execa("unshare", ["--net", ...node]);
    expect(stdout).to.include("table ip cluster_os_slurm").and.include(`dnat to ${ME.address}`);
  });
});
