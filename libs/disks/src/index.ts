/** Lists a host's disks, and reads what is on them. */
export * from "./contents.ts";
export * from "./disk.ts";
export * from "./drivers/block-devices.ts";
export { examine, type Examination } from "./drivers/examine.ts";
export * from "./drivers/inspect.ts";
export * from "./drivers/run.ts";
export * from "./drivers/storage-label.ts";
export * from "./layout.ts";
