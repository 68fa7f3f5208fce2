/** Stores the state of the network settings, and writes the settings that are in effect for systemd-networkd. */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { UNDONE_NETWORK_PATH, type ClusterConfigFile } from "@cluster-os/config";
import type { Timeouts } from "@cluster-os/std";
import {
  listDirectory,
  readFileIfExists,
  readJsonIfValid,
  writeFileIfChanged,
} from "@cluster-os/std/drivers";
import { STATE_DIRECTORY, type SetupHost } from "./host.ts";
import { NETWORK_FILE_PREFIX, renderNetworkFiles, VLAN_NAME } from "./networkd.ts";
import {
  activeSettings,
  concludeTrial,
  describeTrial,
  describeUndone,
  networkSettingsOf,
  NetworkState,
  planChange,
  SETTLE_MS,
  type ApplyMode,
  type NetworkSettings,
} from "./trial.ts";

const STATE_FILE = join(STATE_DIRECTORY, "network.json");
const LINKS = "sys/class/net";
const ARPHRD_ETHER = "1";
const PROBE_PAUSE_MS = 5_000;

/** Applies the network settings of `config`, or without it the stored ones. Returns whether networkd's files changed. */
export async function applyNetwork(
  host: SetupHost,
  config: ClusterConfigFile | undefined,
  mode: ApplyMode,
): Promise<boolean> {
  // The trial's process also writes the state. It starts again below, with its full time.
  if ((await readState(host))?.trial) await host.stopTrial();
  try {
    const stored = await readState(host);
    const state = config ? await plan(host, stored, networkSettingsOf(config), mode) : stored;
    if (state === undefined) return false;
    await writeState(host, state);
    const undone = describeUndone(state);
    if (undone !== undefined) host.log(undone);
    return await writeSettings(host, activeSettings(state));
  } finally {
    if ((await readState(host))?.trial) await host.startTrial();
  }
}

/** Waits for the result of the trial, if there is one, and stores it. Returns whether the change is undone; `applyNetwork` then restores the files. */
export async function watchTrial(
  host: SetupHost,
  timeouts: Timeouts,
  clock: { readonly now: () => number; readonly delay: (ms: number) => Promise<unknown> },
): Promise<boolean> {
  const state = await readState(host);
  if (state?.trial === undefined) return state?.undone !== undefined;
  host.log(describeTrial(timeouts));
  const started = clock.now();
  await clock.delay(SETTLE_MS);
  for (;;) {
    const elapsedMs = clock.now() - started;
    const reached = await host.probe(state.trial.reached);
    const result = concludeTrial(state, { elapsedMs, reached, timeouts });
    if (result) {
      await writeState(host, result);
      if (!result.undone) host.log(`the new network settings are kept, because ${reached[0]} responds`);
      return result.undone !== undefined;
    }
    await clock.delay(PROBE_PAUSE_MS);
  }
}

async function plan(
  host: SetupHost,
  stored: NetworkState | undefined,
  wanted: NetworkSettings,
  mode: ApplyMode,
): Promise<NetworkState> {
  const isChange = stored !== undefined && !isDeepStrictEqual(wanted, activeSettings(stored));
  return planChange(stored, wanted, isChange ? await host.baseline() : [], mode);
}

/** An unreadable state counts as missing, so that the config file can still be applied. */
async function readState({ root }: SetupHost): Promise<NetworkState | undefined> {
  return readJsonIfValid(join(root, STATE_FILE), NetworkState);
}

async function writeState({ root }: SetupHost, state: NetworkState): Promise<void> {
  await writeFileIfChanged(join(root, STATE_FILE), `${JSON.stringify(state)}\n`, { mode: 0o644 });
  const [path, message] = [join(root, UNDONE_NETWORK_PATH), describeUndone(state)];
  if (message === undefined) await rm(path, { force: true });
  else await writeFileIfChanged(path, `${message}\n`, { mode: 0o644 });
}

async function writeSettings(host: SetupHost, settings: NetworkSettings): Promise<boolean> {
  const directory = join(host.root, "etc/systemd/network");
  const links = await listDirectory(join(host.root, LINKS));
  const files = renderNetworkFiles(settings, await wiredMacs(host, links));
  const stale = (await listDirectory(directory)).filter(
    (name) => name.startsWith(NETWORK_FILE_PREFIX) && !files.has(name),
  );
  let isChanged = stale.length > 0;
  for (const [name, content] of files)
    if (await writeFileIfChanged(join(directory, name), content, { mode: 0o644 })) isChanged = true;
  for (const name of stale) await rm(join(directory, name));
  if (isChanged) await host.reload("systemd-networkd.service");
  // networkd does not remove the interface of a file that is gone.
  for (const name of links)
    if (VLAN_NAME.test(name) && !files.has(`${NETWORK_FILE_PREFIX}${name}.netdev`))
      await host.removeLink(name);
  return isChanged;
}

async function wiredMacs({ root }: SetupHost, links: readonly string[]): Promise<readonly string[]> {
  const macs: string[] = [];
  for (const name of links) {
    const path = (entry: string): string => join(root, LINKS, name, entry);
    if (!existsSync(path("device")) || existsSync(path("phy80211"))) continue;
    // A NIC can be renamed or unplugged at any moment.
    const read = async (entry: string) =>
      (await readFileIfExists(path(entry)).catch(() => ""))?.toString().trim();
    const mac = await read("address");
    if (mac && (await read("type")) === ARPHRD_ETHER) macs.push(mac);
  }
  return macs;
}
