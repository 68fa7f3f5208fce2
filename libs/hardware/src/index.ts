/** Reads a host's hardware from /proc and /sys. */
export { readCapabilities } from "./capabilities.ts";
export { timeFlushes } from "./flush.ts";
export { readGpus } from "./gpus.ts";
export { readMemoryBytes } from "./memory.ts";
export { rejectsModulesOf } from "./secure-boot.ts";
export { countCpus, hostArchitecture } from "./cpus.ts";
export { readVersions, type HostVersions } from "./versions.ts";
export { readProduct } from "./product.ts";
export { readLinks } from "./links.ts";
export * from "./deprecated.ts";
