/** Turns a spec and the cluster's settings into the input of a build. */
import { createHash } from "node:crypto";
import {
  ClusterConfigurationSpecSchema,
  DEFAULT_ARCHITECTURE,
  durationSeconds,
  ENVIRONMENT_IMAGE_FIELDS,
  EnvironmentSettings,
  storageBytes,
  type Architecture,
  type EnvironmentBuild,
  type EnvironmentBuildSettings,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import { readEnvironmentFile } from "@cluster-os/environments";

export interface Settings {
  readonly build: EnvironmentBuildSettings;
  readonly defaultChannels: readonly string[] | undefined;
  readonly keepUnusedMs: number;
}

/** Either `problem`, or `key` and `input`. */
export interface Source {
  /** Changes exactly when a new build is needed. For a file, it is the same for all architectures. */
  readonly key?: string;
  readonly input?: Pick<EnvironmentBuild, "lockKey" | "request" | "image">;
  /** Whether a node of an earlier release would misread the request. */
  readonly needsSources?: boolean;
  /** The ID of a new version in a cluster with several architectures. An imported image has its own. */
  readonly sharedId?: string;
  readonly problem?: string;
  readonly notes: readonly string[];
}

const OwnSettings = ClusterConfigurationSpecSchema.pick({ proxy: true, environments: true });

export function hashOf(...parts: readonly unknown[]): string {
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 16);
}

export function settingsOf(configurationSpec: unknown): Settings {
  const { proxy, environments = EnvironmentSettings.parse({}) } = OwnSettings.parse(configurationSpec ?? {});
  const { mirrors = [], defaultChannels, pipIndexUrl, maxDownloadSize, keepUnusedFor } = environments;
  const downloadBytes = storageBytes(maxDownloadSize) ?? 0;
  return {
    build: {
      version: 1,
      mirrors: Object.fromEntries(mirrors.map(({ channel, url }) => [channel, url])),
      ...(pipIndexUrl !== undefined && { pipIndexUrl }),
      ...(proxy && { proxy: { http: proxy.url, https: proxy.url, noProxy: proxy.noProxy ?? [] } }),
      limits: { downloadBytes, imageBytes: Math.min(2 * downloadBytes, Number.MAX_SAFE_INTEGER) },
    },
    defaultChannels,
    keepUnusedMs: (durationSeconds(keepUnusedFor) ?? 0) * 1000,
  };
}

export function sourceOf(
  { metadata, spec }: SoftwareEnvironmentObject,
  { defaultChannels }: Settings,
  architecture: Architecture = DEFAULT_ARCHITECTURE,
): Source {
  const image = spec[ENVIRONMENT_IMAGE_FIELDS[architecture]];
  const { file, includes, uploads, cuda, imports = [], revision = 0 } = spec;
  if (image) {
    const key = hashOf(metadata.uid, revision, image.id, image.digest);
    const isIgnoring = cuda !== undefined || imports.length > 0;
    const notes = isIgnoring ? ["spec.cuda and spec.imports have no effect on an imported image."] : [];
    return { key, input: { lockKey: key, image }, notes };
  }
  if (file === undefined) {
    const problem = `No image was imported for ${architecture}. Run \`cluster-os env build\` on such a computer, and import its bundle too.`;
    return { problem, notes: [] };
  }
  const read = readEnvironmentFile(file, { defaultChannels, includes, uploads, architecture });
  if (!read.ok) return { problem: read.message, notes: [] };
  const lockKey = hashOf(metadata.uid, revision, read.written, cuda);
  const request = { version: 1 as const, ...read.request, ...(cuda !== undefined && { cuda }), imports };
  return {
    key: hashOf(lockKey, imports),
    input: {
      lockKey: architecture === DEFAULT_ARCHITECTURE ? lockKey : hashOf(lockKey, architecture),
      request,
    },
    sharedId: hashOf("version", lockKey),
    needsSources: read.needsSources,
    notes: read.notes,
  };
}
