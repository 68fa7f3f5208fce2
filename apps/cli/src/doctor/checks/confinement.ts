import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

/** For an upgraded cluster whose administrator has not chosen a mode yet. */
export function adviseConfinement({ jobConfinement }: Pick<HostFacts, "jobConfinement">): readonly Finding[] {
  if (jobConfinement?.mode !== "Disabled" || jobConfinement.desired !== undefined) return [];
  return [finding("jobs-not-confined", "jobs are not confined to what they request")];
}
