/** Pure decisions for the shared file system. */
export * from "./ceph/index.ts";
export * from "./keys/index.ts";
export * from "./placement/index.ts";
export * from "./status/index.ts";
export * from "./deprecated.ts";
