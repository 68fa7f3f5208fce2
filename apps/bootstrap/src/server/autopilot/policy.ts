import { durationSeconds, type ClusterConfigurationSpec } from "@cluster-os/api";
import { DEFAULT_AUTOPILOT_POLICY, type AutopilotPolicy } from "@cluster-os/election";

/** Autopilot's policy by the cluster's settings; on machines that are slow, everything else has so much more time. */
export function autopilotPolicy({ servers }: ClusterConfigurationSpec, patience: number): AutopilotPolicy {
  const { maximum, thresholds, failedServerGrace } = servers;
  const usual = DEFAULT_AUTOPILOT_POLICY;
  return {
    maxVoters: maximum,
    thresholds,
    graceMs: (durationSeconds(failedServerGrace) ?? 0) * 1000,
    stabilisationMs: usual.stabilisationMs * patience,
    joinerGraceMs: usual.joinerGraceMs * patience,
    joinPatienceMs: usual.joinPatienceMs * patience,
  };
}
