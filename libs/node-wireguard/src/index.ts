/**
 * Lists, reads, configures and removes kernel WireGuard interfaces over netlink. All encoding and parsing is
 * in TypeScript, and the native addon provides only the socket. The desired configuration comes from the
 * mesh.
 */
export { kernelHasWireGuard, KernelWireGuard, type KernelWireGuardOptions } from "./kernel-wireguard.ts";
export { openNetlink } from "./native.ts";
export { NetlinkError, NetlinkFormatError } from "./netlink/errors.ts";
export type { NetlinkSocket, OpenNetlink } from "./netlink/socket.ts";
