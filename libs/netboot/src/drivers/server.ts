/** The program of cluster-os-netboot.service. It starts as root to open its files and ports, and then switches the user. */
import { once } from "node:events";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { uptime } from "node:os";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { NETBOOT_HTTP_PORT, NETBOOT_PORTS, NETBOOT_PORTS_PATH, type NetbootPc } from "@cluster-os/api";
import { CommandError, describeError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { isStartLine, LOADERS, offeredMac, renderDnsmasq } from "../dnsmasq.ts";
import { createHttpServer, openRoutes } from "./http.ts";
import { FINISH_SECONDS, Offer, offerPath, reportPath, type ServerReport } from "../offer.ts";
import { isInstalling } from "../plan.ts";
import { readJson } from "./read-json.ts";
import { macOf, stageOf, withSighting } from "../sightings.ts";

const TICK_MS = 500;

interface Output {
  write(text: string): void;
}

interface Dnsmasq {
  readonly hasExited: () => boolean;
  readonly stop: () => Promise<void>;
}

/** Serves the offer in the directory `run` until it ends. The caller must then exit, which ends all downloads. */
export async function serve(run: string, log: Output): Promise<void> {
  const offer = readJson(offerPath(run), Offer);
  if (!offer) throw new CommandError("nothing is offered", { hint: "cluster-os netboot start" });
  let pcs: readonly NetbootPc[] = [];
  const note = (pc: Omit<NetbootPc, "seenAt">): void => {
    pcs = withSighting(pcs, { ...pc, seenAt: new Date().toISOString() });
  };
  await listen(offer, note);
  await execa("install", ["--directory", "--mode=755", `--owner=${offer.user}`, join(run, "server")]);
  const dnsmasq = await startDnsmasq(run, offer, log, (mac) => note({ mac, stage: "offered" }));
  const portsPath = join(run, "server", basename(NETBOOT_PORTS_PATH));
  // A second `start` replaces the end.
  const endsAt = (): number => readJson(offerPath(run), Offer)?.endsAt ?? 0;
  const stay = async (state: ServerReport["state"], ports: readonly string[], holds: () => boolean) => {
    replace(portsPath, `${ports.join("\n")}\n`);
    for (let written: typeof pcs | undefined; holds(); await delay(TICK_MS)) {
      if (written !== pcs) replace(reportPath(run), JSON.stringify({ state, pcs: (written = pcs) }));
    }
  };
  try {
    switchUser(offer.user);
    await stay("on", NETBOOT_PORTS, () => uptime() < endsAt() && !dnsmasq.hasExited());
    if (dnsmasq.hasExited()) throw new CommandError("dnsmasq has exited, so network boot has ended");
    await dnsmasq.stop();
    const holds = (): boolean =>
      uptime() < endsAt() + FINISH_SECONDS && pcs.some((pc) => isInstalling(pc, Date.now()));
    if (offer.packagesDirectory !== undefined) await stay("finishing", [`${NETBOOT_HTTP_PORT}/tcp`], holds);
  } finally {
    // Not left to systemd: a read from stalled storage delays the exit.
    for (const path of [portsPath, reportPath(run)]) rmSync(path, { force: true });
    await dnsmasq.stop();
  }
}

async function listen(offer: Offer, note: (pc: Omit<NetbootPc, "seenAt">) => void): Promise<void> {
  const routes = await openRoutes(offer);
  for (const lan of offer.lans) {
    const server = createHttpServer(routes, (address, path, isComplete) => {
      const stage = stageOf(path, isComplete);
      if (stage === undefined) return;
      const mac = macOf(address, readFileSync("/proc/net/arp", "utf8"));
      note({ ...(mac !== undefined && { mac }), address, stage });
    });
    await once(server.listen(NETBOOT_HTTP_PORT, lan.address), "listening").catch((cause: unknown) => {
      throw new CommandError(`cannot serve HTTP: ${describeError(cause)}`, { cause });
    });
  }
}

async function startDnsmasq(
  run: string,
  { lans, loadersDirectory, user }: Offer,
  log: Output,
  onOffer: (mac: string) => void,
): Promise<Dnsmasq> {
  const [tftpRoot, configPath] = [join(run, "tftp"), join(run, "dnsmasq.conf")];
  await mkdir(tftpRoot, { recursive: true });
  for (const name of new Set(LOADERS.values()))
    await copyFile(join(loadersDirectory, name), join(tftpRoot, name));
  await writeFile(configPath, renderDnsmasq(lans, tftpRoot, user));
  const options = { reject: false, buffer: false, stdin: "ignore", env: { LC_ALL: "C" } } as const;
  const child = execa("dnsmasq", [`--conf-file=${configPath}`], options);
  const started = Promise.withResolvers<void>();
  createInterface(child.stderr).on("line", (line) => {
    log.write(`${line}\n`);
    if (isStartLine(line)) started.resolve();
    const mac = offeredMac(line);
    if (mac !== undefined) onOffer(mac);
  });
  let hasExited = false;
  const exit = child.then(() => void (hasExited = true));
  await Promise.race([started.promise, exit]);
  if (hasExited)
    throw new CommandError("dnsmasq did not start; stop any other DHCP or TFTP server on this node");
  return { hasExited: () => hasExited, stop: () => (child.kill(), exit) };
}

function switchUser(user: string): void {
  process.setgroups?.([]);
  process.setgid?.("nogroup");
  process.setuid?.(user);
}

function replace(path: string, text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}
