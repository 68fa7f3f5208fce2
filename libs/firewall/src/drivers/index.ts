/** Drivers for the host: nftables, and discovery of SSH's ports. */
export * from "./nftables.ts";
export * from "./ssh.ts";
