import { rm } from "node:fs/promises";
import { describeError } from "@cluster-os/std";
import type { FirewallModule } from "../firewall/module.ts";
import type { KubernetesModule } from "../kubernetes/module.ts";
import type { LanModule } from "../lan/module.ts";
import type { MeshModule } from "../mesh/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { Departure } from "./departure.ts";
import { archiveCluster } from "./dissolution.ts";
import { flushStorage } from "./flush-storage.ts";
import { stopWorkloads } from "./stop-workloads.ts";
import { discardUnusedStorage } from "./unused-storage.ts";

/** The diagnostics that end this node's membership. */
const MEMBERSHIP_ENDED: readonly string[] = ["revoked", "identity-yielded", "dissolved"];

interface Dependencies {
  readonly mesh: MeshModule;
  readonly firewall: FirewallModule;
  readonly lan: LanModule;
  readonly controlPlane: ControlPlane;
  readonly kubernetes: KubernetesModule;
}

export interface DepartureModule extends Module {
  /** What a departure in progress waits for. */
  readonly waitsFor: () => string | undefined;
}

/** Stops this node's work when it leaves the cluster or is revoked, or when the cluster merges into another. */
export function departureModule(context: ModuleContext, modules: Dependencies): DepartureModule {
  const { stopLoops, logger } = context;
  const { mesh, lan, kubernetes } = modules;
  const departure = createDeparture(context, modules);
  const stopping = new AbortController();
  const shutdowns: Promise<void>[] = [];
  return {
    waitsFor: () => departure.waitsFor,
    routes: { leave: (request, signal) => departure.leave(request, signal) },
    // A departure makes this process exit. After a failure, systemd restarts it.
    onStarted: () =>
      void departure
        .resume(new AbortController().signal)
        .catch((error: unknown) => logger.error("departure failed", { error: describeError(error) })),
    onEffect: (effect) => {
      if (effect.kind !== "diagnostic" || !MEMBERSHIP_ENDED.includes(effect.diagnostic.kind)) return;
      const isMerged = effect.diagnostic.kind === "dissolved";
      const work = {
        stopLoops,
        haltKubernetes: (signal: AbortSignal) =>
          isMerged ? kubernetes.abandon(signal) : kubernetes.halt(signal),
        stopMesh: (signal: AbortSignal) => mesh.remove(signal).finally(lan.remove),
        ...(isMerged && {
          beforeStop: (signal: AbortSignal) => discardUnusedStorage(context, signal),
          goOver: () => forgetCluster(context),
        }),
        logger,
      };
      // It must not start inside the protocol's step.
      shutdowns.push(Promise.resolve().then(() => stopWorkloads(work, stopping.signal)));
    },
    close: async () => {
      stopping.abort(new Error("bootstrap is stopping"));
      await Promise.all(shutdowns);
    },
  };
}

function createDeparture(
  context: ModuleContext,
  { mesh, firewall, lan, controlPlane, kubernetes }: Dependencies,
): Departure {
  const { self, protocol, feed, view, description, settings, stopLoops, timeouts, clock, logger } = context;
  return new Departure({
    self,
    clusterId: () => protocol.status.clusterId,
    observe: (mayReduce) => ({
      role: kubernetes.settledRole,
      isElectedServer: view.isServer(self),
      hasOthers: view.roster().some(({ nodeId, hasLeft }) => nodeId !== self && !hasLeft),
      plan: controlPlane.planRetirement(mayReduce),
      pause: controlPlane.autopilot?.pause,
    }),
    retire: (retiring) => description.update({ retiring }),
    stopLoops,
    leaveKubernetes: async (signal) => {
      await kubernetes.leave(signal);
      await rm(settings.mountsDirectory, { recursive: true, force: true });
    },
    flushStorage: () => flushStorage(context.logger),
    departurePath: settings.departurePath,
    announceDeparture: () => feed({ kind: "leave" }),
    stopMesh: async (signal) => {
      await mesh.remove(signal);
      await lan.remove();
      await firewall.controller.remove();
    },
    onFinished: context.onDeparture,
    clock,
    timeouts,
    logger,
  });
}

/** The last step of a merge. Until it is done, a restart repeats the shutdown. */
async function forgetCluster({ protocol, feed, settings, onMerged, logger }: ModuleContext): Promise<void> {
  const { clusterId = "" } = protocol.status;
  const directory = await archiveCluster(settings, clusterId);
  await feed({ kind: "forget-cluster" });
  logger.warn("searching for the cluster that this node's cluster merged into", {
    clusterId,
    setAside: directory,
  });
  onMerged();
}
