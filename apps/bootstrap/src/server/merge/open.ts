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
  /** Name of this server's node, on which people are told. */
  readonly self: string;
}

/** What is soon over, or nothing to speak of: no event tells of it. */
const PASSING: readonly MergerVerdict["kind"][] = ["alone", "silent", "meets"];

/** The merger of a server's cluster, on the API as this server has it. */
export function openMerger({ kube, distribution, events, self, ...options }: OpenMergerOptions): Merger {
  return new Merger({
    ...options,
    object: new MergerObject(kube),
    // Nobody else may see everything.
    lookForUse: async () => {
      using admin = await openKube(distribution.adminKubeconfig(), options.patience);
      return lookForUse(admin);
    },
    tell: async (verdict) => {
      if (PASSING.includes(verdict.kind)) return;
      await events.tell(self, { kind: "merger", words: describeMerger(verdict) });
    },
  });
}
