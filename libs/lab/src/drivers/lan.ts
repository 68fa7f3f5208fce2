import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { COMMON_BRIDGE } from "../fabric.ts";
import { LabError } from "../lab-error.ts";
import { routerCommands, type LanSite } from "../lan.ts";
import { hardwareAddress } from "../names.ts";
import { startDaemon } from "./daemon.ts";
import { ip, NAMESPACES } from "./ip.ts";
import { pathExists } from "./layers.ts";
import { readIfExists } from "./processes.ts";

/** What each of the router's programs prints once it listens. */
const LISTENING = /started, version|^Serving HTTP/m;

/** Adds the router and the laptop to a fabric that exists, and starts the router. Neither has an uplink. */
export async function createLan(site: LanSite): Promise<void> {
  const { names, directory } = site;
  await addHost(names.fabric, "router", names.router, [site.router, site.secondNameServer]);
  await addHost(names.fabric, "laptop", names.laptop, [site.laptop]);
  await ip(["-n", names.laptop, "route", "add", "default", "via", site.router]);
  // A router without an uplink returns "network unreachable", so connections to the outside fail at once.
  await ip(["netns", "exec", names.router, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"]);
  await mkdir(join(directory, "router/www"), { recursive: true });
  await writeFile(join(directory, "router/www/index.html"), `<h1>${site.outsideName}</h1>\n`);
  await mkdir(join(directory, "laptop/home"), { recursive: true });
  // The laptop must not use the host's resolver service, if there is one.
  const sources = (await readIfExists("/etc/nsswitch.conf")) ?? "";
  await writeFile(
    join(directory, "laptop/nsswitch.conf"),
    sources.replace(/^hosts:.*$/m, "hosts: files dns"),
  );
  await startRouter(site, site.router);
}

/** Starts the router's programs, which must not be running, and waits until they listen. */
export async function startRouter(site: LanSite, nameServer: string | undefined): Promise<void> {
  await writeFile(join(site.directory, "laptop/resolv.conf"), nameServer ? `nameserver ${nameServer}\n` : "");
  const programs = Object.entries(routerCommands(site, nameServer));
  await Promise.all(programs.map(([name, argv]) => startProgram(site, name, argv)));
}

/** Replaces the directory `path` of the router's web server with a copy of `source`. */
export async function copyToWebRoot(site: LanSite, path: string, source: string): Promise<void> {
  const target = join(site.directory, "router/www", path);
  await rm(target, { recursive: true, force: true });
  await cp(source, target, { recursive: true });
}

export function isInWebRoot(site: LanSite, path: string): Promise<boolean> {
  return pathExists(join(site.directory, "router/www", path));
}

async function startProgram(site: LanSite, name: string, argv: readonly string[]): Promise<void> {
  const log = join(site.directory, "router", `${name}.log`);
  const child = await startDaemon(["nsenter", `--net=${NAMESPACES}/${site.names.router}`, ...argv], { log });
  const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
  await waitFor(async () => hasExited() || LISTENING.test(await readFile(log, "utf8")), {
    what: `the router's ${name} server`,
    timeoutMs: 60_000,
    everyMs: 50,
  });
  if (!hasExited()) return;
  throw new LabError(`the router's ${name} server did not start: ${(await readFile(log, "utf8")).trim()}`);
}

async function addHost(
  fabric: string,
  port: string,
  namespace: string,
  addresses: readonly string[],
): Promise<void> {
  await ip(["netns", "add", namespace]);
  await ip(["-n", fabric, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", namespace]);
  await ip(["-n", fabric, "link", "set", port, "master", COMMON_BRIDGE, "up"]);
  await ip(["-n", namespace, "link", "set", "lo", "up"]);
  await ip(["-n", namespace, "link", "set", "eth0", "address", hardwareAddress(namespace), "up"]);
  for (const address of addresses)
    await ip(["-n", namespace, "address", "add", `${address}/24`, "dev", "eth0"]);
}
