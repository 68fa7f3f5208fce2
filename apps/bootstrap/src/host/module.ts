import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { timeFlushes } from "@cluster-os/hardware";
import { fileChanged } from "@cluster-os/host";
import { anyOf, distinct } from "@cluster-os/reconcile";
import type { Module, ModuleContext } from "../module.ts";
import { describeHost, type HostState } from "../protocol/description.ts";
import { FlushWatch } from "../protocol/flush-watch.ts";
import { SubnetWatch } from "../protocol/subnet-watch.ts";
import { delayed, networkChanged } from "../triggers.ts";
import { SYSTEM_NAMES } from "./host-name.ts";
import { readSubnets, readUnderlayLinks } from "./inventory.ts";

/** Lets another process finish its edit of a name file, and limits the rate if it keeps undoing ours. */
const EDIT_MS = 2_000;

/** Maintains the host name and /etc/hosts, and reports the host's networks and disk speed to the protocol. */
export function hostModule(context: ModuleContext): Module {
  const { view, viewChanged, description, feed, names, settings, timeouts, clock, logger } = context;
  const subnets = new SubnetWatch({
    read: readSubnets,
    isMember: () => view.addressPlan !== undefined,
    onChange: (changed) => feed({ kind: "lan-subnets", ...changed }),
  });
  const flushes = new FlushWatch({
    measure: (enoughMs) => timeFlushes(dirname(settings.identityDirectory), enoughMs),
    timeouts,
    clock,
  });
  const report = (change: Partial<HostState>): void => {
    const { host: before } = description.current;
    const host = { ...before, ...change };
    const described = describeHost(context, host);
    if (!isDeepStrictEqual(describeHost(context, before), described))
      logger.info("disk or network state changed", described);
    description.update({ host });
  };
  const nameFiles = [SYSTEM_NAMES.hostsPath, SYSTEM_NAMES.hostnamePath].map((path) => fileChanged(path));
  return {
    loops: [
      {
        name: "names",
        triggers: [
          distinct(viewChanged, () => [view.isLoaded, view.nodeAddresses()]),
          delayed(anyOf(...nameFiles), EDIT_MS),
        ],
        round: async () => {
          if (view.isLoaded) await names.reconcile(view.nodeAddresses());
        },
      },
      { name: "subnets", triggers: [networkChanged], round: () => subnets.round() },
      {
        name: "links",
        triggers: [networkChanged],
        round: async () => report({ links: readUnderlayLinks() }),
      },
      {
        name: "disk",
        round: async () => {
          const nextMs = await flushes.round();
          report({ flushes: flushes.history });
          return nextMs;
        },
      },
    ],
  };
}
