import { expect } from "chai";
import { variablesOf } from "../../src/node/variables.ts";

describe("the variables of a version", () => {
  const withPackage = (name: string, variables = {}) =>
    variablesOf({ packages: [{ name, version: "1", source: "conda", requested: false }], variables });

  it("are only the user's without an MPI library", () => {
    expect(withPackage("numpy", { A: "1" })).to.deep.equal({ A: "1" });
  });

  it("let the environment's MPI library run under srun", () => {
    expect(withPackage("libpmix")).to.deep.equal({ PMIX_MCA_psec: "native" });
    expect(withPackage("mpich")).to.deep.equal({ SLURM_MPI_TYPE: "pmi2" });
  });

  it("give way to the user's value", () => {
    expect(withPackage("mpich", { SLURM_MPI_TYPE: "none" })).to.deep.equal({ SLURM_MPI_TYPE: "none" });
  });
});
