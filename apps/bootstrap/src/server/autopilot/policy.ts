import { durationSeconds, type ClusterConfigurationSpec } from "@cluster-os/api";
import { DEFAULT_AUTOPILOT_POLICY, type AutopilotPolicy } from "@cluster-os/election";
import type { Timeouts } from "@cluster-os/std";

/** Builds autopilot's policy from the cluster settings. The timeout scale applies to the periods that are not configurable. */
export function autopilotPolicy({ servers }: ClusterConfigurationSpec, timeouts: Timeouts): AutopilotPolicy {
  const { maximum, thresholds, failedServerGrace } = servers;
  const defaults = DEFAULT_AUTOPILOT_POLICY;
  return {
    maxVoters: maximum,
    thresholds,
    graceMs: (durationSeconds(failedServerGrace) ?? 0) * 1000,
    stabilisationMs: timeouts.ms(defaults.stabilisationMs),
    joinerGraceMs: timeouts.ms(defaults.joinerGraceMs),
    joinPatienceMs: timeouts.ms(defaults.joinPatienceMs),
  };
}
