/** Helpers for tests and benchmarks that use replication: a test CA, and a writer that imitates slurmctld. */
export { Authority, freePort } from "./authority.ts";
export { save, scriptOf, submit } from "./slurm-writer.ts";
