export * from "./cluster-configuration.ts";
export * from "./initial.ts";
