import { durationSeconds, type ClusterConfigurationSpec } from "@cluster-os/api";
import { DEFAULT_AUTOPILOT_POLICY, type AutopilotPolicy } from "@cluster-os/election";

/** Builds autopilot's policy from the cluster settings. The timeout scale applies to the periods that are not configurable. */
export function autopilotPolicy({ servers }: ClusterConfigurationSpec, patience: number): AutopilotPolicy {
  const { maximum, thresholds, failedServerGrace } = servers;
  const defaults = DEFAULT_AUTOPILOT_POLICY;
  return {
    maxVoters: maximum,
    thresholds,
    graceMs: (durationSeconds(failedServerGrace) ?? 0) * 1000,
    stabilisationMs: defaults.stabilisationMs * patience,
    joinerGraceMs: defaults.joinerGraceMs * patience,
    joinPatienceMs: defaults.joinPatienceMs * patience,
  };
}
