import type { ClusterStatus, NodeStatus } from "@cluster-os/api";
import { UNDONE_NETWORK_PATH } from "@cluster-os/config";
import { readHostNetworks } from "@cluster-os/mesh/drivers";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { DepartureModule } from "../departure/module.ts";
import type { FirewallModule } from "../firewall/module.ts";
import { underlayAddresses } from "../host/inventory.ts";
import { readBootProblems } from "../host/unclean-boot.ts";
import type { ImagesModule } from "../images/module.ts";
import type { KubernetesModule } from "../kubernetes/module.ts";
import { addressPlanProblems } from "../mesh/address-plan-problems.ts";
import { observeMesh, type MeshObservation } from "../mesh/interface.ts";
import type { MeshModule } from "../mesh/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { MonitoringModule } from "../monitoring/module.ts";
import { NODE_REPORT_TOPIC, nodeReportHandler } from "../monitoring/nodes/report.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import type { TimeModule } from "../time/module.ts";
import type { UpgradeModule } from "../upgrades/module.ts";
import type { TimeZone } from "../time/zone.ts";
import { warningOf } from "../shutdown/plan.ts";
import { renderMetrics } from "./metrics.ts";
import { autopilotStatus, clusterStatus, memberList, nodeReport } from "./reports.ts";
import { requireAuthority, ringKeyReport } from "./ring-keys.ts";
import { fetchSupportReport, SUPPORT_TOPIC, supportHandler } from "./support.ts";

interface Dependencies {
  readonly mesh: MeshModule;
  readonly firewall: FirewallModule;
  readonly time: TimeModule;
  readonly zone: TimeZone;
  readonly controlPlane: ControlPlane;
  readonly kubernetes: KubernetesModule;
  readonly images: ImagesModule;
  readonly departure: DepartureModule;
  readonly monitoring: MonitoringModule;
  readonly upgrade: UpgradeModule;
}

export interface StatusModule extends Module {
  /** This node's status in Prometheus's text format. */
  readonly metrics: () => Promise<string>;
}

/** Reports the state of this node and its cluster: status, members, gossip keys, metrics and support bundles. */
export function statusModule(context: ModuleContext, modules: Dependencies): StatusModule {
  const { protocol, feed, view, peers, distribution, timeouts, clock } = context;
  const status = () => nodeStatus(context, modules);
  const cluster = async (): Promise<ClusterStatus> => {
    const observed = await distribution.status(timeouts.signal(4_000));
    const autopilot = autopilotStatus(modules.controlPlane.autopilot, clock.now());
    const plan = await context.power?.readPlan();
    return {
      ...clusterStatus(view, protocol.status.clusterId, observed, autopilot),
      ...(plan && { notices: [{ kind: "shutdown-planned", message: warningOf(plan) }] }),
    };
  };
  return {
    metrics: async () => renderMetrics(await status()),
    peerHandlers: {
      [SUPPORT_TOPIC]: supportHandler(view, timeouts),
      [NODE_REPORT_TOPIC]: nodeReportHandler(view, status),
    },
    routes: {
      status,
      // An administrator requests this, so it queries etcd. node-agent requests `status`, which is cached.
      cluster: () => modules.monitoring.complete(cluster()),
      members: async () =>
        memberList(
          view,
          view.roster().some(({ isUnseen }) => isUnseen) ? await modules.monitoring.records() : {},
        ),
      ringKeys: async () => ringKeyReport(view, protocol.status),
      rotateRingKey: async () => {
        requireAuthority(view, protocol.status);
        await feed({ kind: "rotate-ring-key" });
        return ringKeyReport(view, protocol.status);
      },
      supportReport: ({ node }, signal) => fetchSupportReport(view, peers, node, signal),
    },
  };
}

async function nodeStatus(context: ModuleContext, modules: Dependencies): Promise<NodeStatus> {
  const { protocol, view, version, config, timeouts, steps, clock } = context;
  const { mesh, firewall, time, controlPlane, kubernetes, images, departure } = modules;
  const device: MeshObservation = mesh.mtu() === undefined ? {} : await observeMesh(context.mesh);
  const undoneNetwork = await readFileIfExists(UNDONE_NETWORK_PATH).catch(() => undefined);
  return nodeReport({
    protocol: protocol.status,
    view,
    version,
    label: config.label,
    underlayAddresses: underlayAddresses(),
    kubernetesState: kubernetes.state,
    kubernetes: kubernetes.status,
    kubernetesRole: kubernetes.role,
    autopilot: autopilotStatus(controlPlane.autopilot, clock.now()),
    mesh: device.mesh,
    meshError: device.error,
    leaving: departure.waitsFor(),
    steps: steps.list(),
    clocks: time.clocks,
    timeZone: await modules.zone.read(),
    timeZoneProblems: modules.zone.problems,
    interfaces: context.interfaces(),
    counters: protocol.counters(),
    firewallError: firewall.controller.error,
    stateError: context.stateProblem(),
    settingsProblem: context.clusterSettings.problem,
    pathProblem: mesh.pathProblem(),
    imageProblems: images.problems,
    hostProblems: await modules.upgrade.configurator.problems(),
    joinProblems: kubernetes.joinProblems,
    bootProblems: await readBootProblems(),
    undoneNetwork: undoneNetwork?.toString("utf8").trim(),
    addressPlanProblems: addressPlanProblems({
      plan: view.addressPlan,
      configured: config.addressPlan,
      networks: readHostNetworks(),
    }),
    timeouts,
  });
}
