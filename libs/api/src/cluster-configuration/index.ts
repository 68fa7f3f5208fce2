export * from "./cluster-configuration.ts";
export * from "./initial.ts";
export * from "./seeding-fields.ts";
