/** The parts of the mesh that access the host: WireGuard devices and network interfaces. */
export * from "./host-networks.ts";
export * from "./ip-link.ts";
export * from "./link-scopes.ts";
export * from "./userspace-wireguard.ts";
export * from "./nudge.ts";
export * from "./ping.ts";
