import { execa } from "execa";
import { z } from "zod";

const BRIDGE = "br0";
const UNSHARE_OPTIONS = ["--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child=SIGKILL"];

/**
 * Runs a program on this process's terminal, in new network, mount and PID namespaces, and returns its exit status. Its links and
 * mounts are invisible outside. However it exits, the kernel kills all processes that it started (unshare(1)).
 */
export async function runIsolated(argv: readonly string[]): Promise<number> {
  if (process.geteuid?.() !== 0) throw new Error("creating network namespaces requires root; run it as root");
  const { exitCode } = await execa("unshare", [...UNSHARE_OPTIONS, ...argv], {
    stdio: "inherit",
    reject: false,
  });
  return exitCode ?? 1;
}

/**
 * Creates one network namespace (ip-netns(8)) per name, all on one bridge without an uplink. Each has a veth pair: eth0 inside,
 * and an interface named after the namespace outside. Call this only under {@link runIsolated}, because it mounts over /run.
 */
export async function createBridgedNamespaces(names: readonly string[]): Promise<void> {
  await execa("mount", ["-t", "tmpfs", "none", "/run"]);
  await execa("mkdir", ["/run/netns"]);
  // The link has no multicast querier, so snooped group memberships would soon expire.
  await ip("link", "add", BRIDGE, "type", "bridge", "mcast_snooping", "0");
  await ip("link", "set", BRIDGE, "up");
  for (const name of names) {
    await ip("netns", "add", name);
    await ip("link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name);
    await ip("link", "set", name, "master", BRIDGE, "up");
    for (const link of ["lo", "eth0"]) await ip("-n", name, "link", "set", link, "up");
  }
}

/** Adds an address such as 10.0.0.1/16 to the namespace's eth0, or to the bridge if `name` is omitted. */
export async function assignAddress(address: string, name?: string): Promise<void> {
  const [where, link] = name === undefined ? [[], BRIDGE] : [["-n", name], "eth0"];
  await ip(...where, "address", "add", address, "dev", link);
}

/**
 * Adds permanent neighbor entries to each namespace for the addresses (such as 10.0.0.1) of all others. The kernel has one
 * neighbor table for all namespaces, usually of 1,024 entries (arp(7), gc_thresh3). A full mesh of 50 namespaces overflows it,
 * and packets are then lost. Permanent entries do not count toward the limit.
 */
export async function addStaticNeighbors(
  members: readonly { readonly name: string; readonly address: string }[],
) {
  const endpoints = await Promise.all(
    members.map(async (member) => {
      const { stdout } = await execa("ip", ["-json", "-n", member.name, "link", "show", "dev", "eth0"]);
      return { ...member, hardware: z.tuple([Link]).parse(JSON.parse(stdout))[0].address };
    }),
  );
  for (const { name } of endpoints) {
    const others = endpoints.filter((other) => other.name !== name);
    const lines = others.map(
      ({ address, hardware }) => `neighbor add ${address} lladdr ${hardware} dev eth0`,
    );
    await execa("ip", ["-n", name, "-batch", "-"], { input: lines.join("\n") });
  }
}

const Link = z.object({ address: z.string() });

async function ip(...args: readonly string[]): Promise<void> {
  await execa("ip", args);
}

export {
  /** @deprecated Use `runIsolated`. */
  runIsolated as runAlone,
  /** @deprecated Use `createBridgedNamespaces`. */
  createBridgedNamespaces as layCable,
  /** @deprecated Use `assignAddress`. */
  assignAddress as giveAddress,
  /** @deprecated Use `addStaticNeighbors`. */
  addStaticNeighbors as introduce,
};
