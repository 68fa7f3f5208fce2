import type { MergeStatus } from "./controller.ts";

/** A description of the merge status, for an Event and for the OnlyCluster condition. */
export interface MergeDescription {
  readonly reason: string;
  readonly message: string;
  /** Whether an administrator has to intervene. */
  readonly isWarning?: boolean;
}

export function describeMergeStatus(status: MergeStatus): MergeDescription {
  switch (status.kind) {
    case "alone":
      return { reason: "NoOther", message: "" };
    case "meets":
      return {
        reason: "Meeting",
        message: `cluster ${status.other} has the same join key; the two clusters are deciding which one remains`,
      };
    case "unresponsive":
      return {
        reason: "OtherSilent",
        message:
          `cluster ${status.other} has the same join key but does not report its state; nothing changes until a majority ` +
          "of its servers responds",
      };
    case "both-in-use":
      return {
        reason: "TwoClustersInUse",
        message:
          `cluster ${status.other} has the same join key, and both clusters are in use (here: ${status.use}), so both ` +
          "remain. To merge them, run cluster-os dissolve on a server of the cluster to give up; everything in that " +
          "cluster is lost",
        isWarning: true,
      };
    case "barred":
      return {
        reason: "ApprovalNeeded",
        message:
          `cluster ${status.other} has the same join key, but cluster ${status.host} requires approval for new nodes, so ` +
          `both remain. To merge them, set admission.mode to Open in the ClusterConfiguration of cluster ${status.host}, ` +
          "or run cluster-os dissolve on a server of the other cluster and approve its nodes",
        isWarning: true,
      };
    case "yields":
      return {
        reason: "ClusterYields",
        message:
          "this cluster is unused or an administrator dissolved it: it accepts nothing new and is merging into cluster " +
          `${status.other}, which has the same join key`,
      };
    case "merges":
      return {
        reason: "ClusterDissolves",
        message: `this cluster is dissolved; its nodes are joining cluster ${status.other}`,
      };
    case "takes-in":
      return {
        reason: "OtherDissolves",
        message: `cluster ${status.other} has the same join key and is unused; its nodes will join this cluster`,
      };
    default:
      return status satisfies never;
  }
}
