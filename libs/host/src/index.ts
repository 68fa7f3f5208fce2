export * from "./files.ts";
export * from "./links.ts";
export * from "./programs.ts";
export * from "./units.ts";
