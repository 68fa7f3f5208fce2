import type { EnvironmentManifest } from "@cluster-os/api";

/** Such as 3.12. Modulefiles and `run` choose the directory of the user's own packages by it. */
export const PYTHON_VERSION_VARIABLE = "CLUSTER_OS_PYTHON_VERSION";

/** The variables that a version sets: its Python's version, what its own MPI library needs under srun, and then the user's. */
export function variablesOf({
  packages,
  variables,
}: Pick<EnvironmentManifest, "packages" | "variables">): EnvironmentManifest["variables"] {
  const has = (wanted: string): boolean => packages.some(({ name }) => name === wanted);
  const python = /^\d+\.\d+/.exec(packages.find(({ name }) => name === "python")?.version ?? "")?.[0];
  return {
    ...(python !== undefined && { [PYTHON_VERSION_VARIABLE]: python }),
    // conda-forge's PMIx has no munge plugin, and every rank would print a warning before it falls back to this one.
    ...(has("libpmix") && { PMIX_MCA_psec: "native" }),
    // MPICH aborts under PMIx.
    ...(has("mpich") && { SLURM_MPI_TYPE: "pmi2" }),
    ...variables,
  };
}
