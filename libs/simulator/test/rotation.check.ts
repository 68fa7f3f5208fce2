import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect } from "chai";

const program = fileURLToPath(new URL("../src/explore-rotation.ts", import.meta.url));

describe("ring key rotations", () => {
  it("pass six runs of eight nodes with absent members, a revocation and packet loss", () => {
    const argv = ["--conditions=@cluster-os/source", program, "--seeds", "6", "--loss", "0.05"];
    const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: "utf8" });
    console.log(stdout.replace(/^/gm, "      "));
    expect(status, stderr).to.equal(0);
  }).timeout(3_600_000);
});
