import { z } from "zod";
import { UpgradeReport } from "./local-operations.ts";

export const RELEASE_TIMEOUT_SECONDS = { min: 60, max: 86_400 } as const;

/** `POST /v1/release-upgrade`. */
export const ReleaseRequest = z.object({
  bundle: z.string().max(4096).startsWith("/").describe("Path of the bundle on this node."),
  confirmed: z
    .boolean()
    .optional()
    .describe("Whether to start the upgrade. Otherwise the request is a dry run."),
  debian: z.boolean().optional().describe("Whether to install the bundle's Debian updates and kernel too."),
  acceptStall: z
    .boolean()
    .optional()
    .describe("Whether to reboot a node although shared storage stalls without it."),
  timeoutSeconds: z
    .int()
    .min(RELEASE_TIMEOUT_SECONDS.min)
    .max(RELEASE_TIMEOUT_SECONDS.max)
    .optional()
    .describe(
      "How long a node has to become healthy before it rolls back. Default: 600, times `timeoutScale`.",
    ),
});
export type ReleaseRequest = z.infer<typeof ReleaseRequest>;

/** The progress of an upgrade of Cluster-OS. */
export const ReleaseReport = z.object({
  version: z.string().optional().describe("The target version. Absent if no upgrade was requested."),
  state: UpgradeReport.shape.state,
  what: UpgradeReport.shape.what,
  nodes: z
    .array(
      z.object({
        name: z.string().describe("Node name."),
        role: z.enum(["server", "worker"]).describe("Whether it runs the control plane."),
        version: z.string().describe("The version of Cluster-OS that the node reports."),
        state: z.enum(["pending", "upgrading", "upgraded", "offline"]).describe("The node's progress."),
      }),
    )
    .describe("The nodes, in upgrade order."),
});
export type ReleaseReport = z.infer<typeof ReleaseReport>;

/** These entries are part of `LOCAL_API`. */
export const RELEASE_ROUTES = {
  release: {
    method: "GET",
    path: "/v1/release-upgrade",
    access: "group",
    description: "The progress of an upgrade of Cluster-OS. Requires a ready server.",
    answer: ReleaseReport,
  },
  upgradeRelease: {
    method: "POST",
    path: "/v1/release-upgrade",
    access: "root",
    description: "Installs a release bundle on all nodes, one at a time. Requires a ready server.",
    request: ReleaseRequest,
    answer: ReleaseReport,
  },
  cancelRelease: {
    method: "POST",
    path: "/v1/release-upgrade/cancel",
    access: "root",
    description:
      "Ends that upgrade. A node that has not passed its health check rolls back. Requires a ready server.",
    answer: ReleaseReport,
  },
} as const;
