/** Gives the lab's virtual machines the network setup of an installed node, which they otherwise lack. */
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import { execa } from "execa";

const ROOT = join(import.meta.dirname, "../..");

/** The rest of cluster-os-image needs a boot loader and a screen. */
const SETUP_FILES = [
  "./usr/sbin/cluster-os-setup",
  "./usr/lib/cluster-os/image",
  "./usr/lib/systemd/system/cluster-os-setup*",
  "./usr/lib/systemd/network",
  "./usr/lib/systemd/networkd.conf.d",
  "./usr/lib/udev/rules.d",
];

/** An interface as `ip -details -json address` shows it. */
export interface Link {
  readonly ifname: string;
  readonly link_type: string;
  readonly address?: string;
  readonly linkinfo?: { readonly info_kind?: string; readonly info_data?: { readonly id?: number } };
  readonly addr_info: readonly { readonly family: string; readonly local: string }[];
}

export async function linksOf(machine: Machine): Promise<readonly Link[]> {
  return JSON.parse(await machine.run(["ip", "-details", "-json", "address", "show"])) as Link[];
}

export async function writeTo(machine: Machine, path: string, content: string): Promise<void> {
  await machine.run(["dd", `of=${path}`, "conv=fsync", "status=none"], { stdin: Buffer.from(content) });
}

/** Builds cluster-os-image, and returns its files as a tar archive. */
export async function buildImagePackage(): Promise<Uint8Array> {
  const build = [join(ROOT, "tools/deb/build.ts"), "cluster-os-image"];
  const { stdout } = await execa(process.execPath, build, { cwd: ROOT });
  const deb = stdout.trim().split("\n").at(-1) ?? "";
  return (await execa("dpkg-deb", ["--fsys-tarfile", deb], { cwd: ROOT, encoding: "buffer" })).stdout;
}

/**
 * Installs and enables cluster-os-setup without starting it, and hands it the machine's LAN NIC, which is returned. That NIC must
 * have no IPv4 address yet. The other NIC keeps carrying the lab's SSH connection.
 */
export async function installSetup(machine: Machine, archive: Uint8Array): Promise<Link> {
  const nics = (await linksOf(machine)).filter((link) => link.link_type === "ether" && !link.linkinfo);
  const ssh = nics.find(({ addr_info }) => addr_info.some(({ family }) => family === "inet"));
  const lan = nics.find((nic) => nic !== ssh);
  if (!ssh || !lan) throw new Error(`${machine.name} does not have two NICs: ${JSON.stringify(nics)}`);
  const extract = ["tar", "--extract", "--file=-", "--directory=/", "--no-overwrite-dir", "--wildcards"];
  await machine.run([...extract, ...SETUP_FILES], { stdin: archive });
  const dropIns = "/etc/systemd/network/10-ethernet.network.d";
  await machine.run(["mkdir", "--parents", dropIns]);
  // A gateway on that NIC would always respond, and no change would be undone.
  await writeTo(
    machine,
    `${dropIns}/ssh.conf`,
    `[Match]\nMACAddress=${ssh.address}\n[DHCPv4]\nUseGateway=no\n`,
  );
  await machine.run(["systemctl", "enable", "cluster-os-setup.service", "cluster-os-setup.path"]);
  return lan;
}
