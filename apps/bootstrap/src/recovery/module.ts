import { nodeName } from "@cluster-os/identity";
import type { KubernetesModule } from "../kubernetes/module.ts";
import { namedMembers } from "../kubernetes/observe.ts";
import type { Module, ModuleContext } from "../module.ts";
import type { SnapshotManager } from "../snapshots/manager.ts";
import { snapshotSources } from "./plan.ts";
import { Recovery } from "./recovery.ts";

/** Restores the control plane from this node after etcd has lost its quorum. */
export function recoveryModule(
  context: ModuleContext,
  { kubernetes, snapshots }: { readonly kubernetes: KubernetesModule; readonly snapshots: SnapshotManager },
): Module {
  const { protocol, view, distribution, timeouts, logger } = context;
  const self = nodeName(context.self);
  const recovery = new Recovery({
    observe: async (wanted) => {
      const signal = timeouts.signal(6_000);
      // A suspect member may be alive.
      const alive = view
        .members()
        .filter(({ member: { status } }) => status === "alive" || status === "suspect");
      const { restoringFrom } = kubernetes;
      // A restore from a snapshot has archived this node's own data.
      const hasOwnData = restoringFrom === undefined || restoringFrom === "own";
      const [members, local, remote] = await Promise.all([
        namedMembers(distribution, view, signal),
        snapshots.store.list(),
        snapshots.listRemote(signal),
      ]);
      return {
        self,
        role: restoringFrom === undefined ? kubernetes.settledRole : "server",
        hasAuthorityKey: protocol.status.hasAuthorityKey,
        servers: view.servers.map(nodeName),
        members,
        alive: alive.map(({ member }) => member.name),
        sources: [...(hasOwnData ? [{ name: "own" }] : []), ...snapshotSources(local, remote)],
        wanted,
      };
    },
    sourceOf: async ({ name, holders }) =>
      name === "own" ? { kind: "own" } : { kind: "snapshot", path: await snapshots.open(name, holders) },
    restore: (source, name) => kubernetes.restore(source, name),
    logger,
  });
  return { routes: { recover: (request) => recovery.recover(request) } };
}
