import { renderConfig, signerOf } from "@cluster-os/slurm";
import { expect } from "chai";

describe("signerOf", () => {
  for (const auth of ["munge", "slurm"] as const)
    it(`detects ${auth} in a rendered configuration`, () =>
      expect(signerOf(renderConfig("default", { auth }, []).files)).to.equal(auth));

  it("defaults to munge", () => {
    expect(signerOf({})).to.equal("munge");
    expect(signerOf({ "slurm.conf": "# AuthType=auth/slurm\n" })).to.equal("munge");
  });
});
