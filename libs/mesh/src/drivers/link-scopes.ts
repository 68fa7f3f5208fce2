import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { linkScopeOf, type BridgeFacts, type LinkScope } from "../link-scope.ts";

/** Returns whether an interface may connect to other hosts. `root` is the directory that contains /sys and /proc. */
export function isUnderlayInterface(name: string, root: string = "/"): boolean {
  return readScope(name, root) === "network";
}

/**
 * Lists the interfaces to this host's own containers and VMs, sorted. It omits bridge ports, because their traffic arrives on
 * the bridge.
 */
export function readInsideInterfaces(root: string = "/"): readonly string[] {
  return namesIn(join(root, "sys/class/net"))
    .filter((name) => !existsSync(join(root, "sys/class/net", name, "brport")))
    .filter((name) => readScope(name, root) === "inside")
    .sort();
}

function readScope(name: string, root: string): LinkScope {
  const directory = join(root, "sys/class/net", name);
  return linkScopeOf(name, existsSync(join(directory, "bridge")) ? readBridge(name, root) : undefined);
}

function readBridge(name: string, root: string): BridgeFacts {
  const links = join(root, "sys/class/net");
  return {
    hasDefaultRoute: hasDefaultRoute(name, root),
    ports: namesIn(join(links, name, "brif")).map((port) => ({
      name: port,
      isTap: existsSync(join(links, port, "tun_flags")),
    })),
  };
}

/**
 * Searches the kernel's route tables (proc_net(5)). An IPv4 row starts with the interface and destination, and has the mask in
 * column 8. An IPv6 row starts with the destination and prefix length, and ends with the interface.
 */
function hasDefaultRoute(name: string, root: string): boolean {
  const table = (file: string) =>
    textOf(join(root, "proc/net", file))
      .split("\n")
      .map((line) => line.trim().split(/\s+/));
  const [anyV4, anyV6] = ["0".repeat(8), "0".repeat(32)];
  return (
    table("route").some((row) => row[0] === name && row[1] === anyV4 && row[7] === anyV4) ||
    table("ipv6_route").some((row) => row.at(-1) === name && row[0] === anyV6 && row[1] === "00")
  );
}

/** Lists a directory. A missing one counts as empty, because interfaces can disappear during the scan. */
function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
