export * from "./accounts.ts";
export * from "./feature.ts";
export * from "./front-door.ts";
export * from "./jupyter-hub.ts";
export * from "./names.ts";
export * from "./spec.ts";
