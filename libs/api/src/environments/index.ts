export * from "./builder.ts";
export * from "./desired.ts";
export * from "./feature.ts";
export * from "./fields.ts";
export * from "./names.ts";
export * from "./node.ts";
export * from "./settings.ts";
export * from "./software-environment.ts";
