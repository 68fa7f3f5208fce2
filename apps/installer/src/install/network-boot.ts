/** The rules of an installation from another node. Unlike a stick, the network can start a PC by accident. */
import { renderConfigFile, type ClusterConfigFile } from "@cluster-os/config";
import { GIB, type InspectedDisk } from "@cluster-os/disks";
import { chooseDisk, isFree, type Choice } from "./choice.ts";
import type { Firmware } from "./firmware.ts";
import type { Screen } from "./screen.ts";

const ANSWER_MINUTES = 5;
/** What stays free for the node itself, if it keeps the installer's files. */
const MIN_FREE_BYTES = 7 * GIB;

/** Without `joinKey`, the node waits for approval. `vlan` would cut it off, because it has booted from an untagged port. */
const IGNORED_FIELDS: ReadonlySet<string> = new Set([
  "joinKey",
  "expect",
  "install",
  "wifi",
  "users",
  "vlan",
]);

/** Installs without a question only if no disk of the PC holds anything, including disks that it would not use. */
export function chooseDiskForNetworkBoot(
  disks: readonly InspectedDisk[],
  reinstall: boolean,
  { mode, hiddenNvmeDisks }: Firmware,
): Choice {
  const choice = chooseDisk(disks, { erase: "ask" }, reinstall, mode);
  if (choice.action !== "install" || (disks.every(isFree) && hiddenNvmeDisks === 0)) return choice;
  return { action: "ask", disks: [choice.disk, ...choice.others] };
}

/** The config file of the new node. Throws unless it keeps the node from founding a cluster. */
export function configFromServer(served: ClusterConfigFile): string {
  if (served.clusterId === undefined) throw new Error("it has no clusterId");
  const kept = Object.entries(served).filter(([name]) => !IGNORED_FIELDS.has(name));
  return `# Written by a network installation.\n${renderConfigFile(Object.fromEntries(kept))}`;
}

/** A screen on which no question waits for ever. */
export function withTimeLimit(screen: Screen): Screen {
  return {
    show: (line) => screen.show(line),
    log: (line) => screen.log(line),
    ask: async (prompt, timeoutMs) => {
      if (timeoutMs !== undefined) return screen.ask(prompt, timeoutMs);
      screen.show(`This PC powers off if nobody answers. Each question waits ${ANSWER_MINUTES} minutes.`);
      return screen.ask(prompt, ANSWER_MINUTES * 60_000);
    },
  };
}

/** Whether a node with this much free space keeps the installer's files, so that it can offer a network boot. */
export function hasRoomForInstaller(freeBytes: number, imageBytes: number): boolean {
  return freeBytes - imageBytes >= MIN_FREE_BYTES;
}
