import { supportWarnings } from "@cluster-os/api/end-of-support";
import { SUPPORT_REMEDIES } from "../cluster/end-of-support.ts";
import { finding, type Finding } from "./catalogue.ts";
import { adviseAddons } from "./checks/addons.ts";
import { adviseConfinement } from "./checks/confinement.ts";
import { adviseGpus } from "./checks/gpus.ts";
import type { HostFacts } from "./facts.ts";

/** The percentage that the API server stored as a default in clusters of version 0.1.0. */
const FIXED_SHARE = 75;

/** Ends of support, and better defaults that a cluster can opt in to. They are not faults, and do not change doctor's exit code. */
export function advise(facts: HostFacts): readonly Finding[] {
  return [adviseSupport, adviseJobShare, adviseConfinement, adviseGpus, adviseAddons].flatMap((check) =>
    check(facts),
  );
}

function adviseSupport({ versions = {}, nowMs }: HostFacts): readonly Finding[] {
  return supportWarnings(versions, nowMs).map(({ component, message }) =>
    finding("end-of-support", message, { remedy: SUPPORT_REMEDIES[component] }),
  );
}

function adviseJobShare({ jobShare }: HostFacts): readonly Finding[] {
  if (jobShare?.cpuPercent !== FIXED_SHARE || jobShare.memoryPercent !== FIXED_SHARE) return [];
  return [finding("fixed-job-share", `jobs get a fixed ${FIXED_SHARE}% of each node`)];
}
