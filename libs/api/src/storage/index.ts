export * from "./directories.ts";
export * from "./feature.ts";
export * from "./names.ts";
export * from "./node.ts";
export * from "./secret.ts";
export * from "./shared-filesystem.ts";
export * from "./size.ts";
export * from "./safety-checks.ts";
