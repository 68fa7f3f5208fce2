import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { agreementKeyFromPrivate } from "@cluster-os/identity";
import { meshMtu } from "@cluster-os/mesh";
import { toBase64 } from "@cluster-os/std";
import { execa } from "execa";
import { ENDS, ip, type VethPair, type End } from "./veth-pair.ts";
import type { TunnelConfig } from "./roles.ts";

/**
 * The transports to compare: the plain veth pair, and WireGuard in the kernel or in userspace, configured either by
 * Cluster-OS's drivers or with wg(8) ("hand").
 */
export const TRANSPORTS = [
  { name: "plain veth" },
  { name: "WireGuard in the kernel", where: "kernel", by: "driver" },
  { name: "the same, with wg(8)", where: "kernel", by: "hand" },
  { name: "wireguard-go", where: "userspace", by: "driver" },
  { name: "the same, with wg(8)", where: "userspace", by: "hand" },
] as const;
export type Transport = (typeof TRANSPORTS)[number];
export type Tunnel = Extract<Transport, { readonly where: string }>;

const LINK_MTU = 1500;

/** Sets up a transport between the ends, and returns end b's address on it. */
export async function createTunnel(
  link: VethPair,
  transport: Transport,
  wireguardGo: string,
): Promise<string> {
  if (!("where" in transport)) return link.address("b");
  for (const end of ENDS) {
    const namespace = link.namespace(end);
    const config = configOf(link, transport, end);
    const { device } = config;
    if (transport.where === "kernel")
      await ip("-n", namespace, "link", "add", "dev", device, "type", "wireguard");
    else await link.start(end, [wireguardGo, device], `/var/run/wireguard/${device}.sock`);
    if (transport.by === "driver")
      await link.runRole(end, ["configure", transport.where], JSON.stringify(config));
    else await configureWithWg(namespace, config);
    await ip("-n", namespace, "link", "set", "dev", device, "mtu", String(meshMtu([LINK_MTU])), "up");
    await ip("-n", namespace, "address", "add", `${addressOf(transport, end)}/24`, "dev", device);
  }
  return addressOf(transport, "b");
}

function configOf(link: VethPair, transport: Tunnel, end: End): TunnelConfig {
  return {
    device: deviceOf(transport, end),
    privateKey: toBase64(privateKeyOf(end)),
    listenPort: portOf(transport),
    peer: {
      publicKey: toBase64(agreementKeyFromPrivate(privateKeyOf(other(end))).publicKey),
      endpoint: `${link.address(other(end))}:${portOf(transport)}`,
      allowedIps: [`${addressOf(transport, other(end))}/32`],
    },
  };
}

/**
 * Configures a device with wg(8). The key needs a file, because a Node.js child's standard input is a socket, which wg cannot
 * open.
 */
async function configureWithWg(namespace: string, config: TunnelConfig): Promise<void> {
  const { device, privateKey, listenPort, peer } = config;
  const directory = await mkdtemp(join(tmpdir(), "bench-wg-"));
  try {
    const key = join(directory, "key");
    await writeFile(key, privateKey, { mode: 0o600 });
    const deviceArgs = ["listen-port", String(listenPort), "private-key", key];
    const peerArgs = [
      "peer",
      peer.publicKey,
      "endpoint",
      peer.endpoint,
      "allowed-ips",
      peer.allowedIps.join(","),
    ];
    await execa("ip", ["netns", "exec", namespace, "wg", "set", device, ...deviceArgs, ...peerArgs]);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** Returns a device name that is unique on this host, because all wireguard-go sockets share one directory. */
function deviceOf(transport: Tunnel, end: End): string {
  return `cmb${process.pid % 100_000}${TRANSPORTS.indexOf(transport)}${end}`;
}

function addressOf(transport: Tunnel, end: End): string {
  return `198.51.${100 + TRANSPORTS.indexOf(transport)}.${ENDS.indexOf(end) + 1}`;
}

function portOf(transport: Tunnel): number {
  return 51820 + TRANSPORTS.indexOf(transport);
}

function other(end: End): End {
  return end === "a" ? "b" : "a";
}

/** Returns a fixed test key. */
function privateKeyOf(end: End): Uint8Array {
  return new Uint8Array(32).fill(end === "a" ? 0x48 : 0x50);
}
