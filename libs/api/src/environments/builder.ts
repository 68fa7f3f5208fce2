/** The JSON that environment-builder reads and writes. */
import { z } from "zod";
import { EnvironmentId, EnvironmentImage, EnvironmentUpload, type EnvironmentSolution } from "./fields.ts";
import { MAX_REPORTED_PACKAGES } from "./names.ts";

const version = z.literal(1);
const Texts = z.array(z.string()).readonly();
const Bytes = z.int().min(0);
const Variables = z.record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/), z.string());

/** The builder's output, which is also what the store keeps of each version. */
export const ENVIRONMENT_FILES = {
  manifest: "manifest.json",
  lock: "lock.json",
  explicitLock: "lock.txt",
  image: "image.sqfs",
} as const;

export const EnvironmentBuildRequest = z.object({
  version,
  channels: Texts,
  /** Those of `channels` that the file does not list. `nodefaults` removes them. */
  addedChannels: Texts.optional(),
  /** The channel that stands in for Anaconda's `defaults`, and may lack its exact versions and builds. */
  replacementChannel: z.string().optional(),
  dependencies: Texts,
  pip: z
    .object({
      requirements: Texts,
      constraints: Texts.optional(),
      indexUrl: z.string().optional(),
      extraIndexUrls: Texts.optional(),
      findLinks: Texts.optional(),
      pre: z.boolean().optional(),
    })
    .optional(),
  /** The local packages that `pip.requirements` names as upload:///SHA256/FILE. */
  uploads: z.array(EnvironmentUpload).readonly().optional(),
  variables: Variables.optional(),
  cuda: z.string().optional(),
  imports: Texts.optional(),
  /** The version's ID, and therefore its prefix. The default is the hash of the lock. */
  id: EnvironmentId.optional(),
});
export type EnvironmentBuildRequest = z.infer<typeof EnvironmentBuildRequest>;

export const EnvironmentBuildSettings = z.object({
  version,
  mirrors: z.record(z.string(), z.string()).optional(),
  pipIndexUrl: z.string().optional(),
  proxy: z.object({ http: z.string(), https: z.string(), noProxy: Texts }).partial().optional(),
  limits: z.object({ downloadBytes: Bytes, imageBytes: Bytes, reserveBytes: Bytes }).partial().optional(),
});
export type EnvironmentBuildSettings = z.infer<typeof EnvironmentBuildSettings>;

const step = { version, stage: z.string(), message: z.string() };

export const EnvironmentBuildEvent = z.discriminatedUnion("event", [
  z.object({ ...step, event: z.literal("progress"), done: z.int().optional(), total: z.int().optional() }),
  z.object({ ...step, event: z.literal("failure"), reason: z.string(), retryable: z.boolean() }),
  z.object({ version, event: z.literal("done"), id: EnvironmentId }),
]);
export type EnvironmentBuildEvent = z.infer<typeof EnvironmentBuildEvent>;

export const EnvironmentManifest = EnvironmentImage.extend({
  version,
  prefix: z.string(),
  platform: z.string(),
  downloadBytes: Bytes,
  python: z.string().optional(),
  kernel: z.boolean(),
  variables: Variables,
  packages: z.array(
    z.object({
      name: z.string(),
      version: z.string(),
      source: z.enum(["conda", "pip"]),
      requested: z.boolean(),
    }),
  ),
});
export type EnvironmentManifest = z.infer<typeof EnvironmentManifest>;

/** The part of a manifest that fits into a status. */
export function environmentSolutionOf({ packages, downloadBytes }: EnvironmentManifest): EnvironmentSolution {
  const requested = packages.filter((one) => one.requested).slice(0, MAX_REPORTED_PACKAGES);
  return {
    packages: requested.map((one) => `${one.name}=${one.version}`.slice(0, 128)),
    packageCount: packages.length,
    downloadBytes,
  };
}
