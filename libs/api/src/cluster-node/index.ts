export * from "./architecture.ts";
export * from "./cluster-node.ts";
export * from "./node-capabilities.ts";
export * from "./node-objects.ts";
export * from "./node-roles.ts";
export * from "./nvidia-cards.ts";
export * from "./operator-policy.ts";
export * from "./pending.ts";
