import { SYSTEM_NAMES } from "@cluster-os/config";
import { z } from "zod";
import { loginName } from "../../users/fields.ts";

const Limit = z.int().min(0).max(1_000_000);

export const UserLimits = z
  .array(
    z.object({
      name: loginName(SYSTEM_NAMES, ["systemd-"]).describe("Login name of the user."),
      cpus: Limit.optional().describe(
        "Maximum number of CPUs that the user's running jobs request in total.",
      ),
      gpus: Limit.optional().describe(
        "Maximum number of GPUs that the user's running jobs request in total. A shard counts as its fraction of a GPU.",
      ),
      jobs: Limit.optional().describe("Maximum number of running jobs. Each task of an array is a job."),
    }),
  )
  .max(256)
  .meta({ "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"] });
