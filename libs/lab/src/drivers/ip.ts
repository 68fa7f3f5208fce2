import { readFile, readdir, rmdir } from "node:fs/promises";
import { execa } from "execa";
import { z } from "zod";
import type { FabricAction, FabricState, Port } from "../fabric.ts";
import { LabError } from "../lab-error.ts";
import type { LabNames } from "../names.ts";
import { TAP } from "../qemu.ts";

/** Where ip(8) keeps named network namespaces. */
export const NAMESPACES = "/run/netns";

/** Returns a command prefix that enters a network namespace. */
export function enterNamespace(namespace: string): readonly string[] {
  return ["nsenter", `--net=${NAMESPACES}/${namespace}`];
}

const Links = z.array(
  z.object({
    ifname: z.string(),
    flags: z.array(z.string()),
    master: z.string().optional(),
    linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
  }),
);

/** Reads the current state of a lab's network. */
export async function readFabric(names: LabNames): Promise<FabricState> {
  const namespaces = await listNamespaces();
  if (!namespaces.includes(names.fabric)) return { namespaces, bridges: [], ports: [] };
  const links = Links.parse(JSON.parse(await ip(["-n", names.fabric, "-d", "-j", "link", "show"])));
  return {
    namespaces,
    bridges: links.filter((link) => link.linkinfo?.info_kind === "bridge").map((link) => link.ifname),
    ports: links.flatMap((link): Port[] => {
      const machine = /^m(\d+)$/.exec(link.ifname)?.[1];
      if (machine === undefined) return [];
      return [{ machine: Number(machine), bridge: link.master, isUp: link.flags.includes("UP") }];
    }),
  };
}

/** Applies a fabric plan. */
export async function changeFabric(names: LabNames, actions: readonly FabricAction[]): Promise<void> {
  for (const action of actions) await changeOne(names.fabric, action);
}

async function changeOne(fabric: string, action: FabricAction): Promise<void> {
  switch (action.kind) {
    case "add-namespace":
      await ip(["netns", "add", action.namespace]);
      await ip(["-n", action.namespace, "link", "set", "lo", "up"]);
      return;
    case "add-bridge":
      // Disable STP, so that a port forwards at once. Disable snooping, which would drop multicast without a querier.
      await ip([
        "-n",
        fabric,
        "link",
        "add",
        action.bridge,
        "type",
        "bridge",
        "stp_state",
        "0",
        "mcast_snooping",
        "0",
      ]);
      await ip(["-n", fabric, "link", "set", action.bridge, "up"]);
      return;
    case "add-veth": {
      const { namespace, address } = action;
      const port = portName(action.machine);
      await ip([
        "-n",
        fabric,
        "link",
        "add",
        port,
        "type",
        "veth",
        "peer",
        "name",
        "eth0",
        "netns",
        namespace,
      ]);
      await ip(["-n", namespace, "link", "set", "eth0", "address", address, "mtu", "1500", "up"]);
      return;
    }
    case "remove-veth":
      await removeVeth(fabric, action.machine);
      return;
    case "attach":
      await ip(["-n", fabric, "link", "set", portName(action.machine), "master", action.bridge]);
      return;
    case "switch":
      await ip(["-n", fabric, "link", "set", portName(action.machine), action.isUp ? "up" : "down"]);
      return;
    case "remove-bridge":
      await ip(["-n", fabric, "link", "del", action.bridge]);
      return;
    case "remove-namespace":
      await removeNamespace(action.namespace);
      return;
    default:
      action satisfies never;
  }
}

/**
 * Connects a VM to the fabric: bridges the veth in the machine's namespace to the tap device that QEMU opens. None of these
 * interfaces gets an IP address, so that only the guest appears on the network.
 */
export async function createTap(namespace: string): Promise<void> {
  const links = Links.parse(JSON.parse(await ip(["-n", namespace, "-d", "-j", "link", "show"])));
  if (links.some(({ ifname }) => ifname === TAP)) return;
  await ip(["-n", namespace, "tuntap", "add", TAP, "mode", "tap"]);
  await bridgeToFabric(namespace, TAP);
}

/** Bridges a guest's `port` to the veth in its namespace. */
export async function bridgeToFabric(namespace: string, port: string): Promise<void> {
  const change = (...args: readonly string[]): Promise<string> => ip(["-n", namespace, "link", ...args]);
  const bridge = "br0";
  await change("add", bridge, "type", "bridge", "stp_state", "0", "mcast_snooping", "0");
  for (const link of ["eth0", port, bridge]) {
    await change("set", link, "down", "addrgenmode", "none");
    if (link !== bridge) await change("set", link, "master", bridge);
    await change("set", link, "up");
  }
}

/** Removes a machine's veth pair immediately. After a namespace is deleted, the kernel does so only asynchronously. */
export async function removeVeth(fabric: string, machine: number): Promise<void> {
  await execa("ip", ["-n", fabric, "link", "del", portName(machine)], { reject: false });
}

/** Removes a network namespace and its veth pairs. Succeeds if it does not exist. */
export async function removeNamespace(namespace: string): Promise<void> {
  const { exitCode, stderr } = await execa("ip", ["netns", "del", namespace], { reject: false });
  if (exitCode !== 0 && (await listNamespaces()).includes(namespace)) {
    throw new LabError(`could not remove the network namespace ${namespace}: ${stderr.trim()}`);
  }
}

export async function listNamespaces(): Promise<string[]> {
  try {
    return await readdir(NAMESPACES);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

/** Reports whether /run/netns is mounted. ip(8) mounts it when the first namespace is added. */
export async function isNamespaceDirectoryMounted(): Promise<boolean> {
  const mounts = await readFile("/proc/self/mountinfo", "utf8");
  return mounts.split("\n").some((line) => line.split(" ")[4] === NAMESPACES);
}

/** Unmounts and removes /run/netns if no namespace is left. */
export async function unmountNamespaceDirectory(): Promise<void> {
  if ((await listNamespaces()).length > 0) return;
  await execa("umount", [NAMESPACES], { reject: false });
  await rmdir(NAMESPACES).catch(() => undefined);
}

function portName(machine: number): string {
  return `m${machine}`;
}

/** Runs ip(8) and returns its output. */
export async function ip(args: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await execa("ip", args, { reject: false });
  if (exitCode !== 0) throw new LabError(`ip ${args.join(" ")} failed: ${stderr?.trim() ?? ""}`);
  return stdout ?? "";
}
