import type { BackupSettings } from "@cluster-os/api";
import { systemUnits } from "@cluster-os/host";
import { nodeName } from "@cluster-os/identity";
import { distinct } from "@cluster-os/reconcile";
import type { Module, ModuleContext } from "../module.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { diskHandlers, diskPeers, openBackupDisk } from "./disk-requests.ts";
import { BackupScheduler } from "./scheduler.ts";

export interface BackupModule extends Module {
  readonly describe: () => string;
}

/** Starts the daily backup on servers, and serves a backup disk to them. */
export function backupModule(
  context: ModuleContext,
  { controlPlane }: { readonly controlPlane: ControlPlane },
): BackupModule {
  const { self, view, viewChanged, clusterSettings, clock } = context;
  const settings = (): BackupSettings | undefined =>
    view.isServer(self) ? clusterSettings.current.backup : undefined;
  const scheduler = new BackupScheduler({
    node: nodeName(self),
    settings,
    kube: () => controlPlane.kube,
    start: (signal, instance) =>
      systemUnits.command("start", `cluster-os-backup@${instance}.service`, { signal, wait: false }),
    metricsPath: "/run/cluster-os-metrics/backup.prom",
    clock,
  });
  const peerHandlers = diskHandlers(context);
  return {
    describe: () => scheduler.describe(),
    peerHandlers,
    routes: {
      openBackupDisk: async ({ node }, signal) => {
        if (!view.isServer(self)) throw new PeerApiError(409, "only a server can use the backup disk");
        return openBackupDisk(
          diskPeers(context, peerHandlers, signal).filter(({ name }) => name === (node ?? name)),
        );
      },
    },
    loops: [
      {
        name: "backup",
        triggers: [distinct(clusterSettings.changed, settings), distinct(viewChanged, settings)],
        round: (signal) => scheduler.round(signal),
      },
    ],
  };
}
