import { distinct } from "@cluster-os/reconcile";
import type { MeshModule } from "../mesh/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { Monitoring } from "./monitoring.ts";

/** Alerts and the servers' overview have no events. Not scaled, because an overview expires after a fixed time. */
const OVERVIEW_MS = 30_000;

/** Runs the exporters and Prometheus, and writes the overview for `cluster-os status`. */
export function monitoringModule(
  context: ModuleContext,
  { mesh, controlPlane }: { readonly mesh: MeshModule; readonly controlPlane: ControlPlane },
): Module {
  const { view, description, clusterSettings } = context;
  const monitoring = new Monitoring({
    daemon: context,
    controlPlane,
    view,
    isReady: () => description.isReady,
    isMeshUp: () => mesh.mtu() !== undefined,
  });
  return {
    loops: [
      {
        name: "monitoring",
        everyMs: OVERVIEW_MS,
        triggers: [distinct(clusterSettings.changed, () => clusterSettings.current.monitoring)],
        round: (signal) => monitoring.round(signal),
      },
    ],
    close: async () => monitoring[Symbol.dispose](),
  };
}
