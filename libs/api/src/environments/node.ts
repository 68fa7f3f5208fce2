import { z } from "zod";
import { EnvironmentId, EnvironmentImage, EnvironmentSolution } from "./fields.ts";
import { MAX_ENVIRONMENT_MESSAGE_LENGTH, MAX_ENVIRONMENT_VERSIONS } from "./names.ts";

export const EnvironmentImageReport = z.object({
  id: EnvironmentId.describe("ID of the version."),
  state: z.enum(["Fetching", "Mounted", "Failed"]).describe("State of the node's copy."),
  inUse: z
    .boolean()
    .optional()
    .describe("Whether a process on the node uses the version. Not needed for default versions."),
  message: z.string().max(1024).optional().describe("Why the image is not mounted."),
});
export type EnvironmentImageReport = z.infer<typeof EnvironmentImageReport>;

export const EnvironmentBuildReport = z.object({
  id: EnvironmentId.describe("ID of the build attempt."),
  state: z.enum(["Running", "Succeeded", "Failed"]).describe("State of the attempt."),
  stage: z.string().max(32).optional().describe("The current step, for example Solving."),
  message: z.string().max(MAX_ENVIRONMENT_MESSAGE_LENGTH).optional().describe("Progress, or the error."),
  reason: z.string().max(64).optional().describe("Machine-readable cause of the failure."),
  transient: z.boolean().optional().describe("Whether another attempt may succeed without any change."),
  solution: EnvironmentSolution.optional().describe("What the solver chose."),
  image: EnvironmentImage.extend({ hasKernel: z.boolean().describe("Whether the image has ipykernel.") })
    .optional()
    .describe("The image, once it is in the shared file system."),
});
export type EnvironmentBuildReport = z.infer<typeof EnvironmentBuildReport>;

/** What environment-agent reports, and `status.environments` of a ClusterNode. */
export const EnvironmentsNodeStatus = z.object({
  images: z
    .array(EnvironmentImageReport)
    .max(2 * MAX_ENVIRONMENT_VERSIONS)
    .describe("The images on this node."),
  defaults: z
    .record(z.string(), EnvironmentId)
    .optional()
    .describe("The version that `module load` gives on this node, by the environment's name."),
  buildsSources: z
    .boolean()
    .optional()
    .describe("Whether the node can build pip packages from source, and supports constraints."),
  build: EnvironmentBuildReport.optional().describe("The build that is assigned to this node."),
  message: z.string().max(1024).optional().describe("A problem that affects all environments."),
});
export type EnvironmentsNodeStatus = z.infer<typeof EnvironmentsNodeStatus>;

export function hasMountedEnvironment(report: EnvironmentsNodeStatus | undefined, id: string): boolean {
  return report?.images.some((image) => image.id === id && image.state === "Mounted") === true;
}
