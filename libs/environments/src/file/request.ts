import type { EnvironmentUpload } from "@cluster-os/api";

/** What an environment.yml requests. Comments, `name`, `prefix` and the encoding do not affect it. */
export interface EnvironmentRequest {
  /** Names or URLs, highest priority first. Never empty. */
  readonly channels: string[];
  /** Those of `channels` that follow the listed ones because the file lacks `nodefaults`. */
  readonly addedChannels?: string[];
  /** The channel that stands in for `defaults`. */
  readonly replacementChannel?: string;
  /** conda match specs, which the builder parses. */
  readonly dependencies: string[];
  readonly pip: PipRequest;
  readonly uploads?: EnvironmentUpload[];
  /** Sorted by name. */
  readonly variables: Record<string, string>;
}

export interface PipRequest {
  /** PEP 508 requirements or URLs, never options. A URL without a name has its extras in `#extras=`. */
  requirements: string[];
  constraints?: string[];
  indexUrl?: string;
  extraIndexUrls: string[];
  findLinks: string[];
  /** Whether pre-releases are allowed. */
  pre: boolean;
}
