/** The Repair entry of the boot menu: copies `wifi` and `sshKeys` from the stick to an unreachable node. */
import { isDeepStrictEqual } from "node:util";
import {
  ConfigFileError,
  decodeConfigFile,
  parseConfigFile,
  withAccess,
  type AccessSettings,
  type ClusterConfigFile,
} from "@cluster-os/config";
import { describeDisk, type InspectedDisk } from "@cluster-os/disks";
import { readInstalledConfig, writeInstalledConfig } from "./drivers/installed-config.ts";
import { InstallError } from "./error.ts";
import type { Screen } from "./screen.ts";

interface Node {
  readonly disk: InspectedDisk;
  readonly text: string;
  readonly config: ClusterConfigFile;
}

/** The node applies the changed file at its next boot. A setting that the stick does not have stays as it is. */
export async function repairNode(
  screen: Screen,
  disks: readonly InspectedDisk[],
  stick: ClusterConfigFile,
  workDirectory: string,
): Promise<void> {
  for (const { disk, text, config } of await findNodes(screen, disks, stick, workDirectory)) {
    const changes = changesFor(config, stick);
    const lines = describeChanges(config, changes);
    if (lines.length === 0) {
      throw new InstallError(
        `the stick has no wifi or sshKeys that differ from those on ${disk.path}.`,
        "Power off, edit cluster-os.yaml on another computer, and choose Repair again.",
      );
    }
    const repaired = withAccess(text, changes);
    screen.show(`These settings of the node on ${describeDisk(disk)} will change:`);
    for (const line of lines) screen.show(`  ${line}`);
    const answer = await screen.ask("Type YES to change them, or press Enter to cancel:");
    if (answer?.trim().toLowerCase() !== "yes")
      throw new InstallError("the change was not confirmed.", "The node keeps its settings.");
    await writeInstalledConfig(disk, workDirectory, repaired);
  }
  screen.show("Repair complete. The node uses the new settings when it starts.");
}

/** A node that was installed over the network has no join key, so its cluster's ID takes that place. */
function isOfSameCluster(node: ClusterConfigFile, stick: ClusterConfigFile): boolean {
  if (node.joinKey !== undefined) return node.joinKey === stick.joinKey;
  return node.clusterId !== undefined && node.clusterId === stick.clusterId;
}

/** The installations that belong to the stick's cluster. Throws if there is none. */
async function findNodes(
  screen: Screen,
  disks: readonly InspectedDisk[],
  stick: ClusterConfigFile,
  workDirectory: string,
): Promise<readonly Node[]> {
  const installed = disks.filter(({ contents }) => contents.kind === "installed");
  if (installed.length === 0) {
    throw new InstallError(
      "Cluster-OS is not installed on this PC.",
      "To install it, restart and choose the first entry of the stick's menu.",
    );
  }
  const found: Node[] = [];
  for (const disk of installed) {
    try {
      const text = decodeConfigFile((await readInstalledConfig(disk, workDirectory)) ?? Buffer.alloc(0));
      found.push({ disk, text, config: parseConfigFile(text) });
    } catch (error) {
      if (!(error instanceof ConfigFileError)) throw error;
      screen.show(`The join key on ${disk.path} is unknown, because its config file is not valid:`);
      for (const { line, message } of error.problems)
        screen.show(`  ${line === undefined ? "" : `line ${line}: `}${message}`);
    }
  }
  const nodes = found.filter(({ config }) => isOfSameCluster(config, stick));
  if (nodes.length > 0) return nodes;
  if (found.some(({ config }) => config.joinKey === undefined && config.clusterId !== undefined)) {
    throw new InstallError(
      "this node has no join key, and the stick does not have its clusterId. The node keeps its settings.",
      "Run `cluster-os status -o json` on another node, and add its clusterId to cluster-os.yaml on this stick.",
    );
  }
  throw new InstallError(
    "the stick does not have the join key of this node's config file. The node keeps its settings.",
    "Use the stick that installed this PC, or copy the joinKey line from another node's config file to this stick.",
    "Otherwise choose Reinstall in the stick's menu, which erases the node.",
  );
}

function changesFor(node: AccessSettings, { wifi, sshKeys }: AccessSettings): AccessSettings {
  return {
    ...(wifi && !isDeepStrictEqual(wifi, node.wifi) && { wifi }),
    ...(sshKeys && !isDeepStrictEqual(sshKeys, node.sshKeys ?? []) && { sshKeys }),
  };
}

function describeChanges(node: AccessSettings, { wifi, sshKeys }: AccessSettings): readonly string[] {
  const lines: string[] = [];
  if (wifi !== undefined) {
    const before = node.wifi === undefined ? "none" : `"${node.wifi.ssid}"`;
    lines.push(
      wifi.ssid === node.wifi?.ssid
        ? `wifi: the password or options of ${before}`
        : `wifi: from ${before} to "${wifi.ssid}"`,
    );
  }
  if (sshKeys !== undefined) {
    const before = node.sshKeys ?? [];
    const added = sshKeys.filter((key) => !before.includes(key));
    const removed = before.filter((key) => !sshKeys.includes(key));
    lines.push(`sshKeys: ${added.length} added, ${removed.length} removed`);
  }
  return lines;
}
