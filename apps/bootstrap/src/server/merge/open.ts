import type { Distribution } from "@cluster-os/kubernetes";
import type { KubeClient } from "@cluster-os/kube";
import { openKube } from "../kube.ts";
import { Merger, type MergerOptions, type MergerVerdict } from "./merger.ts";
import { describeMerger } from "./events.ts";
import { MergerObject } from "./object.ts";
import type { NodeEvents } from "../node-events.ts";
import { lookForUse } from "./usage.ts";

export interface OpenMergerOptions extends Omit<MergerOptions, "object" | "lookForUse" | "tell"> {
  readonly kube: KubeClient;
  readonly distribution: Pick<Distribution, "adminKubeconfig">;
  readonly events: Pick<NodeEvents, "tell">;
  /** The name of this server's node, on which Events are recorded. */
  readonly self: string;
}

/** Transient or uninteresting states, for which no Event is recorded. */
const UNREPORTED: readonly MergerVerdict["kind"][] = ["alone", "silent", "meets"];

/** Creates the merge controller with this server's API client. */
export function openMerger({ kube, distribution, events, self, ...options }: OpenMergerOptions): Merger {
  return new Merger({
    ...options,
    object: new MergerObject(kube),
    // Only the administrator's identity may list every resource.
    lookForUse: async () => {
      using admin = await openKube(distribution.adminKubeconfig(), options.patience);
      return lookForUse(admin);
    },
    tell: async (status) => {
      if (UNREPORTED.includes(status.kind)) return;
      await events.tell(self, { kind: "merger", words: describeMerger(status) });
    },
  });
}
