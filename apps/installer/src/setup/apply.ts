/** Writes the network settings and SSH keys of the config file to a node's file system. */
import { mkdir, realpath, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CONFIG_FILE_PATH, type ClusterConfigFile, type ConfigWifi } from "@cluster-os/config";
import { describeError } from "@cluster-os/std";
import {
  listDirectory,
  readFileIfExists,
  writeFileAtomic,
  writeFileIfChanged,
} from "@cluster-os/std/drivers";
import { withConfiguredKeys } from "./authorized-keys.ts";
import { parseInstalledConfig } from "./config.ts";
import { STATE_DIRECTORY, type SetupHost } from "./host.ts";
import { renderIwdMain, renderIwdNetwork } from "./iwd.ts";
import { applyNetwork } from "./network.ts";
import type { ApplyMode } from "./trial.ts";

/** Applies the config file. A missing or invalid file changes no setting; an invalid one throws a `ConfigFileError`. */
export async function applyConfigFile(host: SetupHost, mode: ApplyMode = "normal"): Promise<void> {
  let applied: Buffer | undefined;
  // systemd does not watch the file while this program runs, so a change in the meantime is picked up here.
  for (;;) {
    const bytes = await readFileIfExists(join(host.root, CONFIG_FILE_PATH));
    if (bytes !== undefined && applied?.equals(bytes)) return;
    let config: ClusterConfigFile | undefined;
    try {
      config = bytes && parseInstalledConfig(bytes);
    } finally {
      // A trial must continue, and a change be undone, whatever has happened to the file since.
      if (config === undefined) await applyNetwork(host, undefined, "normal");
    }
    if (config === undefined) return;
    await applyConfig(host, config, applied === undefined ? mode : "normal");
    applied = bytes;
  }
}

/** A setting that cannot be written does not keep the others from being applied. */
async function applyConfig(host: SetupHost, config: ClusterConfigFile, mode: ApplyMode): Promise<void> {
  const { root, reload, log } = host;
  const settings = [
    { name: "sshKeys", write: () => writeSshKeys(root, config.sshKeys ?? []) },
    { name: "the network settings", write: () => applyNetwork(host, config, mode) },
    { name: "wifi", write: () => writeWifi(root, config.wifi), unit: "iwd.service" },
  ];
  const failures: string[] = [];
  for (const { name, write, unit } of settings) {
    try {
      if (!(await write())) continue;
      if (unit !== undefined) await reload(unit);
      log(`applied ${name}`);
    } catch (error) {
      failures.push(`could not apply ${name}: ${describeError(error)}`);
    }
  }
  if (failures.length > 0) throw new Error(failures.join("; "));
}

async function writeSshKeys(root: string, keys: readonly string[]): Promise<boolean> {
  const link = join(root, "root/.ssh/authorized_keys");
  const path = await realpath(link).catch(() => link);
  // Latin-1 preserves every byte of the other lines, whatever their encoding.
  const before = (await readFileIfExists(path))?.toString("latin1") ?? "";
  const encoded = keys.map((key) => key.replace(/[^\s!-~]/gu, "?").replace(/\s/g, " "));
  const after = withConfiguredKeys(before, encoded);
  if (after === before) return false;
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFileAtomic(path, Buffer.from(after, "latin1"), { mode: 0o600 });
  return true;
}

/**
 * iwd adds derived keys to a network's file. A copy of the file as it was written shows whether the setting has changed, and
 * which of iwd's networks came from the config file.
 */
async function writeWifi(root: string, wifi: ConfigWifi | undefined): Promise<boolean> {
  const networks = join(root, "var/lib/iwd");
  const copies = join(root, STATE_DIRECTORY, "wifi");
  const main = join(root, STATE_DIRECTORY, "iwd/main.conf");
  const wanted = wifi && renderIwdNetwork(wifi);
  const stale = (await listDirectory(copies)).filter((name) => name !== wanted?.name);
  for (const name of stale)
    for (const directory of [networks, copies]) await rm(join(directory, name), { force: true });
  if (wifi === undefined || wanted === undefined) {
    await rm(main, { force: true });
    return stale.length > 0;
  }
  const { name, content } = wanted;
  const isCurrent =
    (await readFileIfExists(join(copies, name)))?.toString("utf8") === content &&
    Boolean((await readFileIfExists(join(networks, name)))?.length);
  if (!isCurrent) {
    for (const directory of [networks, copies]) {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await writeFileAtomic(join(directory, name), content, { mode: 0o600 });
    }
  }
  const isMainChanged = await writeFileIfChanged(main, renderIwdMain(wifi), { mode: 0o644 });
  return stale.length > 0 || !isCurrent || isMainChanged;
}
