import { z } from "zod";
import { EnvironmentBuildRequest, EnvironmentBuildSettings } from "./builder.ts";
import { EnvironmentId, EnvironmentImage, EnvironmentName } from "./fields.ts";

/** One attempt to produce a version. It has either `request` or `image`. */
export const EnvironmentBuild = z.object({
  /** Unique for each attempt. */
  id: EnvironmentId,
  name: EnvironmentName,
  node: z.string(),
  /** Attempts with the same key share one lock. */
  lockKey: EnvironmentId,
  request: EnvironmentBuildRequest.optional(),
  settings: EnvironmentBuildSettings,
  /** An imported image, which is in the store and has to be verified. */
  image: EnvironmentImage.omit({ sizeBytes: true }).optional(),
});
export type EnvironmentBuild = z.infer<typeof EnvironmentBuild>;

export const DesiredEnvironment = z.object({
  name: EnvironmentName,
  /** What `module load NAME` and the kernel use. Absent until all ready nodes have the first version. */
  default: EnvironmentId.optional(),
  /** The versions that have a modulefile. */
  versions: z.array(EnvironmentId),
  /** Whether the default version is offered as a notebook kernel. */
  kernel: z.boolean(),
  /** The environment stays only for what still uses it. A node does not need it to take jobs. */
  deleting: z.boolean().optional(),
});
export type DesiredEnvironment = z.infer<typeof DesiredEnvironment>;

/** The desired state of software environments. It is the same for all nodes. */
export const EnvironmentsDesired = z.object({
  version: z.literal(1),
  environments: z.array(DesiredEnvironment),
  /** The images to mount, defaults first. A mounted image that is neither here nor in `remove` is left as it is. */
  images: z.array(EnvironmentImage),
  /** At most one for each node. A build that is not listed is stopped. */
  builds: z.array(EnvironmentBuild),
  /** The images to unmount and delete. A stored image that was written after `at` has been built again, and stays. */
  remove: z.array(z.object({ id: EnvironmentId, at: z.iso.datetime() })),
});
export type EnvironmentsDesired = z.infer<typeof EnvironmentsDesired>;
