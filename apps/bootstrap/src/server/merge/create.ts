import type { Distribution } from "@cluster-os/kubernetes";
import type { KubeClient } from "@cluster-os/kube";
import { openKube } from "../kube.ts";
import { MergeController, type MergeControllerOptions, type MergeStatus } from "./controller.ts";
import { describeMergeStatus } from "./events.ts";
import { MergeStateObject } from "./object.ts";
import type { NodeEvents } from "../node-events.ts";
import { detectUsage } from "./usage.ts";

export interface CreateMergeControllerOptions extends Omit<
  MergeControllerOptions,
  "object" | "detectUsage" | "onStatus"
> {
  readonly kube: KubeClient;
  readonly distribution: Pick<Distribution, "adminKubeconfig">;
  readonly events: Pick<NodeEvents, "emit">;
  /** The name of this server's node, on which Events are recorded. */
  readonly self: string;
}

/** Transient or uninteresting states, for which no Event is recorded. */
const UNREPORTED: readonly MergeStatus["kind"][] = ["alone", "unresponsive", "meets"];

/** Creates the merge controller with this server's API client. */
export function createMergeController({
  kube,
  distribution,
  events,
  self,
  ...options
}: CreateMergeControllerOptions): MergeController {
  return new MergeController({
    ...options,
    object: new MergeStateObject(kube),
    // Only the administrator's identity may list every resource.
    detectUsage: async () => {
      using admin = await openKube(distribution.adminKubeconfig(), options.timeouts);
      return detectUsage(admin);
    },
    onStatus: async (status) => {
      if (UNREPORTED.includes(status.kind)) return;
      await events.emit(self, { kind: "merge", words: describeMergeStatus(status) });
    },
  });
}
