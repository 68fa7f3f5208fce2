export * from "./architecture.ts";
export * from "./build-report.ts";
export * from "./catalog.ts";
export * from "./files.ts";
export * from "./readiness.ts";
export * from "./variables.ts";
