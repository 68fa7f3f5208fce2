import { z } from "zod";
import { DebianMirror } from "./debian-updates.ts";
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

export const GpuDriver = z.enum(["nvidia"]);
export type GpuDriver = z.infer<typeof GpuDriver>;

/** `POST /v1/debian-update`. */
export const DebianUpdateRequest = ReleaseRequest.omit({ bundle: true, debian: true }).extend({
  mirror: DebianMirror.optional().describe(
    "The Debian archive to use instead of the nodes' apt sources. Default: `spec.debianUpdates.mirror`.",
  ),
  nodes: z
    .array(z.string().max(64))
    .min(1)
    .max(4096)
    .optional()
    .describe("The nodes to update. Default: all."),
  driver: GpuDriver.optional().describe(
    "A GPU driver to install with the updates. Each node is drained and rebooted.",
  ),
});
export type DebianUpdateRequest = z.infer<typeof DebianUpdateRequest>;

export const PackageChange = z.object({
  name: z.string().describe("Package name."),
  from: z.string().optional().describe("The installed version. Absent for a new package."),
  to: z.string().describe("The new version."),
});
export type PackageChange = z.infer<typeof PackageChange>;

/** `GET /v1/debian-update`. */
export const DebianAgeReport = z.object({
  nodes: z
    .array(
      z.object({
        name: z.string().describe("Node name."),
        updatedAt: z
          .string()
          .optional()
          .describe("When Debian was last updated, or else installed. Absent if the node did not report it."),
      }),
    )
    .describe("The nodes."),
});
export type DebianAgeReport = z.infer<typeof DebianAgeReport>;

/** The progress of an upgrade of Cluster-OS, or of a Debian update. */
export const ReleaseReport = z.object({
  version: z.string().optional().describe("The target version. Absent unless a bundle was requested."),
  kind: z
    .enum(["debian", "driver"])
    .optional()
    .describe("What is installed from apt sources. Absent for a bundle."),
  startedAt: z.string().optional().describe("When the upgrade was requested."),
  heldBack: z
    .array(z.string())
    .optional()
    .describe(
      "The names and versions of offered packages that are not installed, such as an unsupported SLURM.",
    ),
  state: UpgradeReport.shape.state,
  what: UpgradeReport.shape.what,
  nodes: z
    .array(
      z.object({
        name: z.string().describe("Node name."),
        role: z.enum(["server", "worker"]).describe("Whether it runs the control plane."),
        version: z.string().describe("The version of Cluster-OS that the node reports."),
        state: z.enum(["pending", "upgrading", "upgraded", "offline"]).describe("The node's progress."),
        needsReboot: z
          .boolean()
          .optional()
          .describe("In a dry run without a bundle: whether it would reboot."),
        changes: z
          .array(PackageChange)
          .optional()
          .describe("In a dry run without a bundle: what it would install."),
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
    description: "The progress of the unfinished or latest bundle or Debian update. Requires a ready server.",
    answer: ReleaseReport,
    timeoutMs: 30_000,
  },
  upgradeRelease: {
    method: "POST",
    path: "/v1/release-upgrade",
    access: "root",
    description: "Installs a release bundle on all nodes, one at a time. Requires a ready server.",
    request: ReleaseRequest,
    answer: ReleaseReport,
    // Gigabytes may be verified and copied.
    timeoutMs: 1_800_000,
  },
  cancelRelease: {
    method: "POST",
    path: "/v1/release-upgrade/cancel",
    access: "root",
    description:
      "Ends that upgrade. A node that has not passed its health check rolls back. Requires a ready server.",
    answer: ReleaseReport,
    timeoutMs: 30_000,
  },
  updateDebian: {
    method: "POST",
    path: "/v1/debian-update",
    access: "root",
    description: "Installs Debian's updates from apt sources, one node at a time. Requires a ready server.",
    request: DebianUpdateRequest,
    answer: ReleaseReport,
    timeoutMs: 1_800_000,
  },
  debianAge: {
    method: "GET",
    path: "/v1/debian-update",
    access: "group",
    description: "When each node last got Debian's updates.",
    answer: DebianAgeReport,
    timeoutMs: 10_000,
  },
} as const;
