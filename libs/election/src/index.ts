/** Pure functions that choose the control-plane servers from the members, their health and the current servers. */
export * from "./autopilot/index.ts";
export * from "./elect-servers.ts";
export * from "./fitness.ts";
export * from "./voter-count.ts";
export * from "./deprecated.ts";
