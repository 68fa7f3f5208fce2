/** Network boot: the names that the command line, its units and bootstrap share. */
import { z } from "zod";
import type { PlainObject } from "./objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "./objects/names.ts";
import { NODE_PORTS } from "./ports.ts";

export const NETBOOT_UNIT = "cluster-os-netboot.service";
export const NETBOOT_STORE_UNIT = "cluster-os-netboot-store.service";
export const NETBOOT_ADOPT_UNIT = "cluster-os-netboot-adopt.service";

/** Below 1024, so that no user can take it. */
export const NETBOOT_HTTP_PORT: number = Number.parseInt(NODE_PORTS.netboot.ports[0]);
/** HTTP, DHCP, TFTP and PXE. */
export const NETBOOT_PORTS: readonly string[] = NODE_PORTS.netboot.ports;

/** systemd removes it when the unit ends. */
export const NETBOOT_RUN_DIRECTORY = "/run/cluster-os-netboot";
/** The ports that the firewall opens, one per line. */
export const NETBOOT_PORTS_PATH = `${NETBOOT_RUN_DIRECTORY}/server/ports`;

/** Where the installer leaves the /live files of the stick. */
export const NETBOOT_LOCAL_IMAGE = "/var/lib/cluster-os-installer/live";
export const NETBOOT_STATE_DIRECTORY = "/var/lib/cluster-os/netboot";
/** Where bootstrap keeps the last upgrade bundle. */
export const NETBOOT_BUNDLES_DIRECTORY = "/var/lib/cluster-os/releases";

/** The ConfigMap with the digests of the files in shared storage. Servers write it, and all nodes read it. */
export const NETBOOT_DIGESTS_CONFIG_MAP = "netboot-digests";
/** In place of the installer's digest. Only a cluster that has neither adopts the installer that it finds in shared storage. */
export const NETBOOT_NO_INSTALLER = "none";
/** The file in the state directory that shows that the cluster has nothing left to adopt. */
export const NETBOOT_ADOPTED_MARKER = "adopted";

/** The digests of a new cluster. */
export function initialNetbootDigests(): PlainObject {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { namespace: NAMESPACE, name: NETBOOT_DIGESTS_CONFIG_MAP, labels: MANAGED_BY },
    data: { live: NETBOOT_NO_INSTALLER },
  };
}

/** The name of the file in the state directory that shows that a bundle's packages need no more copying. */
export function netbootBundleMarker(bundle: string, installedVersion: string): string {
  return `${bundle}-${installedVersion}.stored`;
}

export const NetbootPc = z.object({
  mac: z.string().optional().describe("The PC's MAC address, if known."),
  address: z.string().optional().describe("Its IPv4 address. Absent until it uses HTTP."),
  stage: z
    .enum(["offered", "booting", "downloading", "installing"])
    .describe(
      "What it last did: received the offer, loaded the boot script, started to load the installer, or loaded all of it.",
    ),
  seenAt: z.iso.datetime().describe("When it did that."),
});
export type NetbootPc = z.infer<typeof NetbootPc>;

/** `cluster-os netboot status -o json`. */
export const NetbootStatus = z.object({
  state: z
    .enum(["off", "on", "finishing"])
    .describe("`finishing`: the offer has ended, and installations in progress can still fetch packages."),
  until: z.iso.datetime().optional().describe("When this state ends. Absent while off."),
  addresses: z
    .array(
      z.object({
        interface: z.string().describe("The network interface."),
        address: z.string().describe("This node's IPv4 address on it."),
      }),
    )
    .describe("Where the installer is offered."),
  version: z.string().optional().describe("The version that a PC gets. Absent while off, or if unknown."),
  clusterVersion: z.string().optional().describe("The version of this node when the offer was started."),
  source: z.enum(["shared", "local"]).optional().describe("Where the installer's files are stored."),
  pcs: z.array(NetbootPc).describe("The PCs seen since the offer started, at most the last 256."),
  warnings: z.array(z.string()).describe("What needs an administrator's attention."),
});
export type NetbootStatus = z.infer<typeof NetbootStatus>;
