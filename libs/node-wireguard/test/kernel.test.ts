import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { kernelHasWireGuard } from "../src/index.ts";
import { bundleContract } from "./guest/bundle.ts";

async function skipReason(): Promise<string | undefined> {
  if (process.geteuid?.() !== 0) return "it creates a network namespace: run it as root";
  return (await kernelHasWireGuard()) ? undefined : "this host's kernel has no WireGuard";
}

const obstacle = await skipReason();

describe("the contract suite as a standalone bundle", function () {
  this.timeout(180_000);
  let directory: string;
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "node-wireguard-"));
    await bundleContract(directory);
  });
  after(() => rm(directory, { recursive: true }));

  const run = () =>
    execa(process.execPath, [join(directory, "contract.js")], { reject: false, cwd: "/", timeout: 170_000 });

  if (obstacle === undefined) {
    it("passes on this kernel's WireGuard", async () => {
      const { exitCode, stdout, stderr } = await run();
      expect(exitCode, `${stdout}${stderr}`).to.equal(0);
      expect(stdout).to.match(/\d+ passing/);
    });
  } else {
    it(`the kernel's WireGuard is not tested here: ${obstacle}`);
    it("fails if it cannot run its tests", async () => {
      const { exitCode, stdout } = await run();
      expect(exitCode).to.equal(1);
      expect(stdout).not.to.include("passing");
    });
  }
});
