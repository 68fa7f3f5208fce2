/** The lab machine that offers the installer, as its administrator and the LAN's laptop see it. */
import {
  NETBOOT_HTTP_PORT,
  NETBOOT_LOCAL_IMAGE,
  NETBOOT_STORE_UNIT,
  NETBOOT_UNIT,
  NetbootStatus,
} from "@cluster-os/api";
import { Lab, labOptionsFrom, type ExecResult } from "@cluster-os/lab";
import { copyInstaller, type Site } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { LAB, labMachine } from "../../support/cluster-os.ts";
import { onServer } from "../../support/pc/lab.ts";

export async function netboot(...args: readonly string[]): Promise<NetbootStatus> {
  return NetbootStatus.parse(JSON.parse(await onServer("cluster-os", "netboot", ...args, "--output=json")));
}

/** Offers the stick's installer. An offer that is on gets a new end. */
export async function offer(site: Site, duration = "1h"): Promise<NetbootStatus> {
  const server = await labMachine(1);
  if ((await server.exec(["test", "-d", NETBOOT_LOCAL_IMAGE])).exitCode !== 0)
    await copyInstaller(site, server);
  return netboot("start", "--for", duration);
}

export async function serverAddress(): Promise<string> {
  return (await (await labMachine(1)).lanAddress()) ?? expect.fail("the server has no lease");
}

/** Requests a path from the laptop. */
export async function request(protocol: "http" | "tftp", path: string): Promise<ExecResult> {
  const url = `${protocol}://${await serverAddress()}:${protocol === "http" ? NETBOOT_HTTP_PORT : 69}${path}`;
  const laptop = new Lab({ ...labOptionsFrom(process.env), name: LAB }).laptop();
  return laptop.exec(["curl", "--silent", "--show-error", "--fail", "--path-as-is", "--max-time", "10", url]);
}

export async function download(protocol: "http" | "tftp", path: string): Promise<string> {
  const { exitCode, stdout, stderr } = await request(protocol, path);
  expect(exitCode, `${protocol} ${path}: ${stderr}`).to.equal(0);
  return stdout;
}

/** Fails if network boot is on, one of its ports has a listener, or the firewall admits it. */
export async function expectOff(): Promise<void> {
  expect((await netboot("status")).state).to.equal("off");
  const sockets = await onServer("ss", "--no-header", "--listening", "--numeric", "--tcp", "--udp");
  expect(sockets).not.to.match(new RegExp(`:(67|69|4011|${NETBOOT_HTTP_PORT})\\s`));
  expect(await isFirewallOpen(), "the firewall has a rule for network boot").to.equal(false);
}

export async function isFirewallOpen(): Promise<boolean> {
  return (await onServer("nft", "list", "ruleset")).includes("network boot");
}

/** The log of network boot, which includes that of dnsmasq. */
export function journal(...options: readonly string[]): Promise<string> {
  const units = [NETBOOT_UNIT, NETBOOT_STORE_UNIT].map((unit) => `--unit=${unit}`);
  return onServer("journalctl", "--no-pager", "--output=short-iso", ...units, ...options);
}
