import type { MergerVerdict } from "./merger.ts";

/** How things stand with other clusters, in words: for an event, and for condition OnlyCluster. */
export interface MergerWords {
  readonly reason: string;
  readonly message: string;
  /** Whether a person has to do something. */
  readonly isWarning?: boolean;
}

export function describeMerger(verdict: MergerVerdict): MergerWords {
  switch (verdict.kind) {
    case "alone":
      return { reason: "NoOther", message: "" };
    case "meets":
      return {
        reason: "Meeting",
        message: `cluster ${verdict.other} has the same join key; it is being settled which of the two stays`,
      };
    case "silent":
      return {
        reason: "OtherSilent",
        message: `cluster ${verdict.other} has the same join key and does not say how it stands: nothing happens until a majority of its servers answers`,
      };
    case "both-in-use":
      return {
        reason: "TwoClustersInUse",
        message: `cluster ${verdict.other} has the same join key, and both are in use (here: ${verdict.use}), so both stay. To have one, give the other up with all that is in it: cluster-os dissolve, on a server of that one`,
        isWarning: true,
      };
    case "barred":
      return {
        reason: "ApprovalNeeded",
        message: `cluster ${verdict.other} has the same join key, and cluster ${verdict.host} lets no machine in without a person's approval, so both stay. To have one, set admission.mode to Open in the ClusterConfiguration of cluster ${verdict.host}; or give the other one up (cluster-os dissolve, on a server of that one) and approve its machines`,
        isWarning: true,
      };
    case "yields":
      return {
        reason: "ClusterYields",
        message: `nobody uses this cluster, or a person gave it up: it takes in nothing new, and dissolves into cluster ${verdict.other}, which has the same join key`,
      };
    case "dissolves":
      return {
        reason: "ClusterDissolves",
        message: `this cluster is no more: its machines join cluster ${verdict.other}`,
      };
    case "takes-in":
      return {
        reason: "OtherDissolves",
        message: `cluster ${verdict.other} has the same join key and nobody uses it: its machines are to join this one`,
      };
    default:
      return verdict satisfies never;
  }
}
