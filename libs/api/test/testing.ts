/** Test tables that are checked against zod here, and against a real API server in tools/test. */
export { HOST_ENTRIES, INVALID_CONFIGURATIONS, OPEN_PORT_ENTRIES } from "./invalid-configurations.ts";
export { INVALID_SPECS, type InvalidSpec } from "./slurm/invalid-specs.ts";
