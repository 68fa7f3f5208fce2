import { existsSync } from "node:fs";
import { join } from "node:path";
import type { NetlinkSocket, OpenNetlink } from "./netlink/socket.ts";

/** The exports of native/netlink_socket.c. */
interface Addon {
  readonly NetlinkSocket: new (protocol: number) => NetlinkSocket;
}

const NAME = "netlink.node";
/** The addon's paths relative to this library's sources, to a packaged bundle, and to a bundle's chunks. */
const ADDON_PATHS = [`../dist/${NAME}`, `native/${NAME}`, `../native/${NAME}`];

let addon: Addon | undefined;

/** Opens a netlink socket in this process's network namespace. The addon is loaded on first use. */
export const openNetlink: OpenNetlink = (protocol) => {
  addon ??= load();
  return new addon.NetlinkSocket(protocol);
};

function load(): Addon {
  const candidates = ADDON_PATHS.map((candidate) => join(import.meta.dirname, candidate));
  const path = candidates.find(existsSync);
  if (path === undefined) {
    throw new Error(
      `the native addon of node-wireguard was not found in ${candidates.join(", ")}; build it with npx nx run ` +
        "@cluster-os/node-wireguard:build-native",
    );
  }
  // Equivalent to require(), which an ES module bundle does not have.
  const module = { exports: {} };
  process.dlopen(module, path);
  return module.exports as Addon;
}
