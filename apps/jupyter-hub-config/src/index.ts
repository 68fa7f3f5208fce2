export * from "./hub-config.ts";
