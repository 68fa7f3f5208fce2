/** Tables that are held against zod here, and in tools/test against a real API server. */
export { INVALID_CONFIGURATIONS, OPEN_PORT_ENTRIES } from "./invalid-configurations.ts";
export { INVALID_SPECS, type InvalidSpec } from "./slurm/invalid-specs.ts";
