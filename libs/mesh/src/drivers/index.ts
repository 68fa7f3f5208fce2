/** The parts of the mesh that access the host: WireGuard devices and network interfaces. */
export { readGateways, readHostNetworks } from "./host-networks.ts";
export { IpLink, LinkError, type IpLinkOptions, type LinkDriver } from "./ip-link.ts";
export { isUnderlayInterface, readInsideInterfaces } from "./link-scopes.ts";
export { UserspaceWireGuard, type UserspaceWireGuardOptions } from "./userspace-wireguard.ts";
export { nudge } from "./nudge.ts";
export { ping } from "./ping.ts";
