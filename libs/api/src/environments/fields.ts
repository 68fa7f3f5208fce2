import { z } from "zod";
import { MAX_REPORTED_PACKAGES } from "./names.ts";

export const ENVIRONMENT_NAME = /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/;
export const ENVIRONMENT_NAME_RULE =
  "an environment's name has up to 63 lowercase letters, digits, hyphens and dots, and starts and ends with a letter or digit";

// These values end up in paths, unit names and modulefiles, so their shapes are strict.
export const EnvironmentName = z.string().regex(ENVIRONMENT_NAME, ENVIRONMENT_NAME_RULE);
export const EnvironmentId = z.string().regex(/^[0-9a-f]{16}$/);
export const EnvironmentDigest = z.string().regex(/^sha256:[0-9a-f]{64}$/);

/** What a node needs to fetch and verify one version. */
export const EnvironmentImage = z.object({
  id: EnvironmentId.describe(
    "ID of the version. In a cluster with one architecture, it is the hash of the lock.",
  ),
  digest: EnvironmentDigest.describe("Digest of the image."),
  sizeBytes: z.int().min(0).describe("Size of the image."),
});
export type EnvironmentImage = z.infer<typeof EnvironmentImage>;

/** A local wheel, source archive or packed directory that the command line has copied to the shared file system. */
export const EnvironmentUpload = z.object({
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .describe("Checksum of the copy."),
  fileName: z
    .string()
    .regex(/^[A-Za-z0-9_][A-Za-z0-9_.+!-]{0,254}$/)
    .describe("File name of the wheel or archive."),
});
export type EnvironmentUpload = z.infer<typeof EnvironmentUpload>;

/** What the solver chose. */
export const EnvironmentSolution = z.object({
  packages: z
    .array(z.string().max(128))
    .max(MAX_REPORTED_PACKAGES)
    .describe("The requested packages with their chosen versions, as NAME=VERSION."),
  packageCount: z.int().min(0).describe("Number of packages, including dependencies."),
  downloadBytes: z.int().min(0).optional().describe("Total size of the package files."),
});
export type EnvironmentSolution = z.infer<typeof EnvironmentSolution>;
