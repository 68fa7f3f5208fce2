export type { PlaceholderWrite, PoolNode, PoolPod } from "./account.ts";
export * from "./borrow.ts";
export * from "./commands.ts";
export * from "./lend.ts";
