import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import {
  NETBOOT_ADOPT_UNIT,
  NETBOOT_ADOPTED_MARKER,
  NETBOOT_BUNDLES_DIRECTORY,
  NETBOOT_LOCAL_IMAGE,
  NETBOOT_STATE_DIRECTORY,
  NETBOOT_STORE_UNIT,
  netbootBundleMarker,
  SHARED_HOME_FILE,
} from "@cluster-os/api";
import { systemUnits } from "@cluster-os/host";
import { distinct } from "@cluster-os/reconcile";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import { z } from "zod";
import type { Module, ModuleContext } from "../module.ts";
import { adoptRootKeys, lacksRootKeys, readRootKeys } from "./root-keys.ts";

const KEYS_TOPIC = "root-keys";
const REQUEST_MS = 5_000;
/** The first copy waits as long, so that it does not slow down a new cluster or an upgrade. */
const STORE_MS = 30 * 60_000;
const ADOPT_MS = 60_000;

/** Supports network boot: gives new nodes root's SSH keys, and has the installer's files moved to shared storage. */
export function netbootModule(context: ModuleContext): Module {
  const { config, readConfig, settings } = context;
  const authorizedKeys = join(settings.runtimeRoot, "root/.ssh/authorized_keys");
  return {
    peerHandlers: {
      // Public keys are no secret, so any member may read them.
      [KEYS_TOPIC]: async () =>
        Buffer.from(JSON.stringify(await readRootKeys(await readConfig(), authorizedKeys))),
    },
    loops: [adoptLoop(context), storeLoop(context), ...(lacksRootKeys(config) ? [keysLoop(context)] : [])],
  };
}

function keysLoop(context: ModuleContext): LoopSpec {
  const { self, view, viewChanged, peers, settings, timeouts, logger } = context;
  const servers = () =>
    view
      .readyMembers(view.epoch.epoch)
      .filter(({ member }) => member.nodeId !== self && view.isServer(member.nodeId))
      .map(({ member, meshAddress }) => ({ to: member.nodeId, address: meshAddress }));
  let isDone = false;
  return {
    name: "root-keys",
    triggers: [distinct(viewChanged, () => (isDone ? [] : servers()))],
    round: async (stop) => {
      if (isDone || servers().length === 0) return undefined;
      const call = { topic: KEYS_TOPIC, body: new Uint8Array(), signal: timeouts.signal(REQUEST_MS, stop) };
      const responses = await Promise.allSettled(
        servers().map((server) => peers.request({ ...server, ...call })),
      );
      const lists = responses.flatMap((response) =>
        response.status === "fulfilled"
          ? [z.array(z.string()).parse(JSON.parse(Buffer.from(response.value).toString()))]
          : [],
      );
      const keys = lists.flat();
      // The mesh may not be up yet, and the only server with keys may be among those that did not respond.
      if (keys.length === 0 && lists.length < responses.length) return timeouts.ms(REQUEST_MS);
      await adoptRootKeys(settings.configPath, keys);
      isDone = true;
      logger.info("copied root's SSH keys from the servers", { part: "netboot" });
      return undefined;
    },
  };
}

/** Starts at once, because workers cannot offer an installer that 0.2.0 stored until a server has adopted it. */
export function adoptLoop(
  { self, view, settings }: ModuleContext,
  units: Pick<typeof systemUnits, "command"> = systemUnits,
): LoopSpec {
  const has = (...path: string[]): boolean => existsSync(join(settings.runtimeRoot, ...path));
  return {
    name: "netboot-adopt",
    everyMs: ADOPT_MS,
    round: async (signal) => {
      if (
        has(SHARED_HOME_FILE) &&
        view.isServer(self) &&
        !has(NETBOOT_STATE_DIRECTORY, NETBOOT_ADOPTED_MARKER)
      )
        await units.command("start", NETBOOT_ADOPT_UNIT, { signal, wait: false });
      return undefined;
    },
  };
}

/** The copying has its own unit, because it blocks while shared storage stalls. */
function storeLoop({ settings, version, clock }: ModuleContext): LoopSpec {
  const under = (path: string): string => join(settings.runtimeRoot, path);
  let dueAt = clock.now() + STORE_MS;
  return {
    name: "netboot-store",
    everyMs: STORE_MS,
    round: async (signal) => {
      if (clock.now() < dueAt) return dueAt - clock.now();
      dueAt = clock.now() + STORE_MS;
      if (!existsSync(under(SHARED_HOME_FILE))) return undefined;
      const bundles = await readdir(under(NETBOOT_BUNDLES_DIRECTORY)).catch(() => []);
      const isNew = (name: string): boolean =>
        name.endsWith(".bundle") &&
        !existsSync(join(under(NETBOOT_STATE_DIRECTORY), netbootBundleMarker(name, version)));
      if (existsSync(under(NETBOOT_LOCAL_IMAGE)) || bundles.some(isNew))
        await systemUnits.command("start", NETBOOT_STORE_UNIT, { signal, wait: false });
      return undefined;
    },
  };
}
