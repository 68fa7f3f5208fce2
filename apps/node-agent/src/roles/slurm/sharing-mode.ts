import { distinct } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { RoleContext } from "../role.ts";
import type { CheckedHost } from "./checks/host.ts";
import { desiredSlurm, NOT_A_MEMBER } from "./desired.ts";
import { inputsOf, type SlurmKube } from "./objects.ts";

/** Read by slurm-sessions and the plugin job-setup. It is on disk, so that it applies after a boot without the API. */
export const SHARING_MODE_PATH = "/var/lib/cluster-os/slurm-sharing";
const RETRY_MS = 3000;

export interface SharingModeOptions extends Pick<RoleContext, "self"> {
  readonly host: Pick<CheckedHost, "write">;
  readonly kube: Pick<SlurmKube, "seen" | "changed">;
}

/** Records whether this node is part of a pool. Incomplete objects change nothing. */
export function sharingModeLoop({ host, kube, self }: SharingModeOptions): LoopSpec {
  return {
    name: "slurm sharing mode",
    everyMs: RETRY_MS,
    triggers: [distinct(kube.changed, () => inputsOf(kube.seen()))],
    round: async (signal: AbortSignal): Promise<number> => {
      const objects = kube.seen();
      const desired = objects && desiredSlurm(objects, await self(signal));
      if (desired !== undefined)
        await host.write(
          SHARING_MODE_PATH,
          desired !== NOT_A_MEMBER && desired.isPooled ? "Pool\n" : "Fixed\n",
        );
      return RESYNC_MS;
    },
  };
}
