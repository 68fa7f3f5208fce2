/** Connects a lab's network to a bridge that the host already has. The lab owns one veth pair, and never changes the bridge. */
import { createHash } from "node:crypto";
import { execa } from "execa";
import { z } from "zod";
import { COMMON_BRIDGE } from "../fabric.ts";
import { LabError } from "../lab-error.ts";
import { hardwareAddress, type LabNames } from "../names.ts";
import { ip } from "./ip.ts";

/** The fabric's end of the veth pair. */
const UPLINK = "uplink";
const DISABLE_IPV6 = "/proc/sys/net/ipv6/conf/all/disable_ipv6";

const Links = z.array(
  z.object({
    ifname: z.string(),
    flags: z.array(z.string()),
    mtu: z.number(),
    linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
  }),
);

export interface HostBridge {
  readonly name: string;
  /** The ip-netns(8) namespace that has the bridge. Default: this process's own. */
  readonly namespace?: string;
}

/** Returns the bridge's MTU. Throws LabError unless it is a bridge and up. */
export async function checkHostBridge(bridge: HostBridge): Promise<number> {
  const links = Links.parse(JSON.parse(await onHost(bridge, "-d", "-j", "link", "show")));
  const bridges = links.filter(({ linkinfo }) => linkinfo?.info_kind === "bridge");
  const found = bridges.find(({ ifname }) => ifname === bridge.name);
  if (found === undefined) {
    const exists = links.some(({ ifname }) => ifname === bridge.name);
    throw new LabError(
      exists ? `"${bridge.name}" is not a bridge` : `this host has no bridge "${bridge.name}"`,
      {
        hint:
          bridges.length === 0
            ? "create one first: ip link add name br0 up type bridge"
            : `use one of its bridges: ${bridges.map(({ ifname }) => ifname).join(", ")}`,
      },
    );
  }
  if (!found.flags.includes("UP"))
    throw new LabError(`the bridge ${bridge.name} is down`, {
      hint: `bring it up: ip link set dev ${bridge.name} up`,
    });
  return found.mtu;
}

/** Joins an existing fabric to the bridge. Machines in a partition group are cut off from it too. */
export async function attachHostBridge(names: LabNames, bridge: HostBridge): Promise<void> {
  const { fabric } = names;
  // A bridge adopts the smallest MTU and the lowest MAC address of its ports, so the new port must have neither.
  const mtu = String(await checkHostBridge(bridge));
  const address = hardwareAddress(fabric).replace(/^../, "fe");
  const port = `veth${createHash("sha256").update(fabric).digest("hex").slice(0, 11)}`;
  // Otherwise the fabric would appear on the host's network, and take addresses from its routers.
  await ip(["netns", "exec", fabric, "sh", "-c", `[ ! -e ${DISABLE_IPV6} ] || echo 1 >${DISABLE_IPV6}`]);
  const peer = ["peer", "name", UPLINK, "netns", fabric];
  await onHost(bridge, "link", "add", "name", port, "address", address, "mtu", mtu, "type", "veth", ...peer);
  await onHost(bridge, "link", "set", "dev", port, "master", bridge.name, "up");
  await ip(["-n", fabric, "link", "set", "dev", UPLINK, "master", COMMON_BRIDGE, "up"]);
}

/** Removes the veth pair, if there is one. With the fabric's namespace, the kernel would do so only some time later. */
export async function detachHostBridge({ fabric }: LabNames): Promise<void> {
  await execa("ip", ["-n", fabric, "link", "del", "dev", UPLINK], { reject: false });
}

function onHost({ namespace }: HostBridge, ...args: readonly string[]): Promise<string> {
  return ip([...(namespace === undefined ? [] : ["-n", namespace]), ...args]);
}
