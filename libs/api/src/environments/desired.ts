import { z } from "zod";
import { Architecture } from "../cluster-node/architecture.ts";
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

/** Without `architecture`, it is the image for the architecture of the list that has it. */
export const EnvironmentRemoval = z.object({
  id: EnvironmentId,
  at: z.iso.datetime(),
  architecture: Architecture.optional(),
});
export type EnvironmentRemoval = z.infer<typeof EnvironmentRemoval>;

/** The desired state of software environments. It is the same for all nodes of one architecture. */
export const EnvironmentsDesired = z.object({
  version: z.literal(1),
  environments: z.array(DesiredEnvironment),
  /** The images to mount, defaults first. A mounted image that is neither here nor in `remove` is left as it is. */
  images: z.array(EnvironmentImage),
  /** At most one for each node. A build that is not listed is stopped. */
  builds: z.array(EnvironmentBuild),
  /** The images to unmount and delete. A stored image that was written after `at` has been built again, and stays. */
  remove: z.array(EnvironmentRemoval),
  /** The state of the other architectures. A node never mounts these images. */
  foreign: z
    .object({
      environments: z.array(DesiredEnvironment),
      imageIds: z.array(EnvironmentId),
      /** The stored images to delete, of architectures that have no node left. */
      remove: z.array(EnvironmentRemoval),
    })
    .optional(),
});
export type EnvironmentsDesired = z.infer<typeof EnvironmentsDesired>;
