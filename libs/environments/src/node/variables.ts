import type { EnvironmentManifest } from "@cluster-os/api";

/** The variables that a version sets: those that its own MPI library needs under srun, and then the user's. */
export function variablesOf({
  packages,
  variables,
}: Pick<EnvironmentManifest, "packages" | "variables">): EnvironmentManifest["variables"] {
  const has = (wanted: string): boolean => packages.some(({ name }) => name === wanted);
  return {
    // conda-forge's PMIx has no munge plugin, and every rank would print a warning before it falls back to this one.
    ...(has("libpmix") && { PMIX_MCA_psec: "native" }),
    // MPICH aborts under PMIx.
    ...(has("mpich") && { SLURM_MPI_TYPE: "pmi2" }),
    ...variables,
  };
}
