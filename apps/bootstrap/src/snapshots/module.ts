import type { Module, ModuleContext } from "../module.ts";
import type { Trust } from "../server/admission/admission-service.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { SnapshotManager } from "./manager.ts";

const SCHEDULE_MS = 60_000;

export interface SnapshotsModule extends Module {
  readonly snapshots: SnapshotManager;
}

/** Takes etcd snapshots on the leader, and stores replicas of them on other nodes. */
export function snapshotsModule(
  context: ModuleContext,
  { controlPlane, trust }: { readonly controlPlane: ControlPlane; readonly trust: Trust },
): SnapshotsModule {
  const snapshots = new SnapshotManager({
    ...context,
    directory: context.settings.snapshotsDirectory,
    controlPlane: () => controlPlane,
    trust,
    logger: context.logger.child({ part: "snapshots" }),
  });
  return {
    snapshots,
    loops: [
      {
        name: "snapshots",
        everyMs: context.timeouts.ms(SCHEDULE_MS),
        round: (signal) => snapshots.round(signal),
      },
    ],
    peerHandlers: snapshots.handlers,
  };
}
