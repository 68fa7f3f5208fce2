/** The network driver for the gossip port. */
export type { NetworkInterface } from "./interfaces.ts";
export type { Callers } from "./streams.ts";
export { openNetwork, type Network, type NetworkOptions } from "./network.ts";
