import { directoryChanged, systemUnits } from "@cluster-os/host";
import { anyOf, distinct } from "@cluster-os/reconcile";
import { agreement } from "@cluster-os/time";
import { liveServers } from "../kubernetes/observe.ts";
import type { MeshModule } from "../mesh/module.ts";
import { scaledPeriod, type Module, type ModuleContext } from "../module.ts";
import { delayed } from "../triggers.ts";
import { measureClockOffset, CLOCK_TOPIC, clockHandler } from "./clock-topic.ts";
import { ClockWatch } from "./clock-watch.ts";
import { TimeController } from "./time-controller.ts";

/** A wrong clock can block a node's startup. */
const STARTING_MS = 5_000;
const DISAGREEING_MS = 10_000;
/** Lets a package upgrade restart chrony undisturbed. */
const HOST_CHANGE_MS = 5_000;

export interface TimeModule extends Module {
  readonly clocks: ClockWatch;
}

/** Configures chrony, and measures this clock's offset from the servers' clocks. */
export function timeModule(context: ModuleContext, { mesh }: { readonly mesh: MeshModule }): TimeModule {
  const { self, view, viewChanged, description, peers, chrony, config, timeouts, clock, logger } = context;
  const clocks = new ClockWatch({
    servers: () => liveServers(view, self),
    measureOffset: (server, signal) => measureClockOffset(peers, clock, server, signal),
    now: () => clock.now(),
    timeouts,
  });
  const offsetsMs = () => clocks.offsets.map(({ offsetMs }) => offsetMs);
  const controller = new TimeController({
    chrony,
    self,
    view,
    configuredSources: config.timeSources,
    clocks: { offsetsMs, now: () => clock.now() },
    logger: logger.child({ part: "time" }),
  });
  clocks.onBootstrap((signal) => controller.beforeBootstrap(signal));
  const hostChanged = anyOf(
    systemUnits.changed("chrony.service"),
    ...["/etc/chrony", "/etc/chrony/sources.d", "/run/systemd/netif/leases"].map((path) =>
      directoryChanged(path),
    ),
  );
  const membership = () => [
    [view.isLoaded, view.selfAddress, view.epoch.isEstablished],
    [view.isServer(self), view.otherServers(self), liveServers(view, self)],
  ];
  return {
    clocks,
    loops: [
      {
        name: "time",
        triggers: [
          distinct(viewChanged, membership),
          mesh.changed,
          description.readinessChanged,
          delayed(hostChanged, HOST_CHANGE_MS),
        ],
        round: async (signal) => {
          const unreachable = await clocks.measure(signal);
          await controller.round(signal);
          if (!description.isReady || controller.isCatchingUp) return STARTING_MS;
          if (unreachable > 0 || !agreement(offsetsMs()).isClose)
            return scaledPeriod(DISAGREEING_MS, timeouts);
        },
      },
    ],
    peerHandlers: { [CLOCK_TOPIC]: clockHandler(clock) },
  };
}
