/** What an environment.yml asks for. Comments, `name`, `prefix` and the encoding do not affect it. */
export interface EnvironmentRequest {
  /** Names or URLs, highest priority first. Never empty. */
  readonly channels: string[];
  /** conda match specs, which the builder parses. */
  readonly dependencies: string[];
  readonly pip: PipRequest;
  /** Sorted by name. */
  readonly variables: Record<string, string>;
}

export interface PipRequest {
  /** PEP 508 requirements or URLs of wheels, never options. */
  requirements: string[];
  indexUrl?: string;
  extraIndexUrls: string[];
  findLinks: string[];
  /** Whether pre-releases are allowed. */
  pre: boolean;
}
