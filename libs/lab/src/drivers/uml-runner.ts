import { readFile, writeFile } from "node:fs/promises";
import type { UmlSpec } from "../state.ts";
import { HOST_LINK, LAN_LINK, umlCommand } from "../uml.ts";
import { startAndWait } from "./daemon.ts";
import type { GuestRunner } from "./guest-driver.ts";
import { bridgeToFabric, enterNamespace, ip } from "./ip.ts";

/** The default of Debian 13. */
const MAPPINGS = 2 ** 20;

export function umlRunner(spec: UmlSpec): GuestRunner {
  return {
    program: "kernel",
    diskFile: "disk.cow",
    sshAddress: () => ({ host: `${HOST_LINK.guestAddress}%${HOST_LINK.host}`, port: 22 }),
    async start({ number, name, paths: { seed, journal, log }, disk }) {
      await allowMappings();
      await createLinks(name);
      const argv = [...enterNamespace(name), ...umlCommand({ name, spec, disk, seed, journal })];
      const isBooting = async (): Promise<boolean> => (await readFile(log, "utf8")).includes("Linux version");
      return startAndWait(`the kernel of m${number}`, argv, log, isBooting);
    },
  };
}

/** Each page of a guest's process can be a mapping on the host. At the host's limit, the process repeats a page fault forever. */
export async function allowMappings(setting: string = "/proc/sys/vm/max_map_count"): Promise<void> {
  if (Number(await readFile(setting, "utf8")) >= MAPPINGS) return;
  // A container cannot change it, and most guests stay below the limit.
  await writeFile(setting, String(MAPPINGS)).catch(() => {});
}

async function createLinks(namespace: string): Promise<void> {
  const run = (...args: readonly string[]): Promise<string> => ip(["-n", namespace, ...args]);
  for (const { guest, host } of [LAN_LINK, HOST_LINK]) {
    await run("link", "add", guest, "type", "veth", "peer", "name", host);
    for (const link of [guest, host]) {
      await run("link", "set", link, "addrgenmode", "none");
      await run("link", "set", link, "up");
    }
  }
  await run("address", "add", `${HOST_LINK.hostAddress}/64`, "dev", HOST_LINK.host, "nodad");
  await bridgeToFabric(namespace, LAN_LINK.host);
}
