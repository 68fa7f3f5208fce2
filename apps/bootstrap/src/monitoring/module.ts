import type { ClusterStatus } from "@cluster-os/api";
import { distinct } from "@cluster-os/reconcile";
import type { BackupModule } from "../backup/module.ts";
import type { MeshModule } from "../mesh/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import type { RosterEntry } from "../view.ts";
import {
  CLUSTER_REPORT_TOPIC,
  completeStatus,
  fetchClusterReport,
  serverReport,
  type ClusterReport,
} from "./cluster-report.ts";
import { DiskWatch } from "./disk-health.ts";
import { Monitoring } from "./monitoring.ts";
import { NodeWatch } from "./nodes/node-watch.ts";
import type { NodeRecords } from "./nodes/records.ts";
import { encodeReport } from "./peer-reports.ts";
import { SLURM_PROBE_TOPIC, slurmProbeHandler } from "./service-probes.ts";

/** Alerts and the servers' overview have no events. Not scaled, because an overview expires after a fixed time. */
const OVERVIEW_MS = 30_000;
const DISK_HEALTH_MS = 3_600_000;

interface Dependencies {
  readonly mesh: MeshModule;
  readonly controlPlane: ControlPlane;
  readonly backup: BackupModule;
}

export interface MonitoringModule extends Module {
  /** Adds what the servers know about the nodes and the services to this node's view of the cluster. */
  readonly complete: (own: Promise<ClusterStatus>) => Promise<ClusterStatus>;
  /** The admitted nodes that have not left. Only a server remembers the departures before a restart of the whole cluster. */
  readonly expected: () => readonly RosterEntry[];
  /** The servers' records of the nodes; empty if no server responds. */
  readonly records: () => Promise<NodeRecords>;
}

/** Runs the exporters, Prometheus and Alertmanager, and writes the overview for `cluster-os status`. */
export function monitoringModule(
  context: ModuleContext,
  { mesh, controlPlane, backup }: Dependencies,
): MonitoringModule {
  const { self, view, description, clusterSettings, timeouts } = context;
  const nodes = new NodeWatch(context, controlPlane);
  const monitoring = new Monitoring({
    daemon: context,
    nodes,
    controlPlane,
    view,
    describeBackups: backup.describe,
    isReady: () => description.isReady,
    isMeshUp: () => mesh.mtu() !== undefined,
  });
  const routes = { testAlerts: (signal: AbortSignal) => monitoring.testAlerts(signal) };
  const expected = (): readonly RosterEntry[] => nodes.expected();
  const records = async (): Promise<NodeRecords> =>
    view.isServer(self) ? nodes.records() : ((await fetchClusterReport(context))?.nodes ?? {});
  if (!context.hasMonitoring) return { routes, expected, records, complete: (own) => own };
  const report = (): ClusterReport => serverReport(nodes, monitoring.observation);
  const disks = new DiskWatch();
  const settings = (): unknown => [clusterSettings.current.monitoring, clusterSettings.current.alerts];
  return {
    routes,
    expected,
    records,
    complete: async (own) => {
      const [status, known] = await Promise.all([
        own,
        view.isServer(self) ? report() : fetchClusterReport(context),
      ]);
      return completeStatus(status, view, known);
    },
    peerHandlers: {
      [SLURM_PROBE_TOPIC]: slurmProbeHandler(view, timeouts),
      [CLUSTER_REPORT_TOPIC]: async () => {
        if (!view.isServer(self)) throw new PeerApiError(409, "this node is not a server");
        return encodeReport(report());
      },
    },
    loops: [
      {
        name: "node-reports",
        everyMs: OVERVIEW_MS,
        triggers: [distinct(context.viewChanged, () => view.isServer(self))],
        round: (signal) => nodes.round(signal),
      },
      {
        name: "monitoring",
        everyMs: OVERVIEW_MS,
        triggers: [distinct(clusterSettings.changed, settings)],
        round: (signal) => monitoring.round(signal),
      },
      {
        name: "disk-health",
        everyMs: DISK_HEALTH_MS,
        round: async (signal) => (monitoring.isOn ? disks.round(signal) : 2 * OVERVIEW_MS),
      },
    ],
    close: async () => {
      monitoring[Symbol.dispose]();
      nodes[Symbol.dispose]();
    },
  };
}
