import type { NodeProtocol } from "@cluster-os/formation";
import { nodeName } from "@cluster-os/identity";
import { namedMembers } from "../kubernetes/observe.ts";
import type { DaemonOptions } from "../daemon-options.ts";
import type { KubernetesPart } from "../kubernetes-part.ts";
import type { View } from "../view.ts";
import { snapshotSources } from "./plan.ts";
import { Recovery } from "./recovery.ts";

interface Parts {
  readonly machine: DaemonOptions;
  readonly protocol: NodeProtocol;
  readonly view: View;
  readonly kubernetes: KubernetesPart;
}

/** How this machine brings the control plane back when its majority is lost. */
export function recoveryOf({ machine, protocol, view, kubernetes }: Parts): Recovery {
  const { keys, config, distribution, logger } = machine;
  const self = nodeName(keys.identity.nodeId);
  return new Recovery({
    observe: async (wanted) => {
      const signal = AbortSignal.timeout(6_000 * (config.patience ?? 1));
      // Who is doubted may live.
      const alive = view
        .members()
        .filter(({ member: { status } }) => status === "alive" || status === "suspect");
      const { snapshots, restoringFrom } = kubernetes;
      // A recovery from a snapshot has moved them where nothing reads them.
      const hasOwnData = restoringFrom === undefined || restoringFrom === "own";
      const [members, here, elsewhere] = await Promise.all([
        namedMembers(distribution, view, signal),
        snapshots.store.list(),
        snapshots.keptElsewhere(signal),
      ]);
      return {
        self,
        role: restoringFrom === undefined ? kubernetes.settledRole : "server",
        hasAuthorityKey: protocol.status.hasAuthorityKey,
        servers: view.servers.map(nodeName),
        members,
        alive: alive.map(({ member }) => member.name),
        sources: [...(hasOwnData ? [{ name: "own" }] : []), ...snapshotSources(here, elsewhere)],
        wanted,
      };
    },
    sourceOf: async ({ name, holders }) =>
      name === "own"
        ? { kind: "own" }
        : { kind: "snapshot", path: await kubernetes.snapshots.open(name, holders) },
    restore: (source, name) => kubernetes.restore(source, name),
    logger,
  });
}
