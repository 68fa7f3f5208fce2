export * from "./imported.ts";
export * from "./registries.ts";
