import { isDeepStrictEqual } from "node:util";
import {
  ClusterConfigurationSpecSchema,
  NEW_CLUSTER_SETTINGS,
  type ClusterConfigurationSpec,
} from "@cluster-os/api";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { describeError, type Logger } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";

export interface ClusterSettingsOptions {
  /** Path of the cached copy of the ClusterConfiguration's spec. */
  readonly path: string;
  /** The settings from this node's config file, which apply until a ClusterConfiguration has been read. */
  readonly seed: ClusterConfigurationSpec;
  readonly logger: Logger;
}

/**
 * The cluster-wide settings on this node. They come from the last ClusterConfiguration that was read, which is cached on disk for
 * the time before Kubernetes responds. The config file applies only until the first read. An invalid spec changes nothing.
 */
export class ClusterSettings {
  readonly #options: ClusterSettingsOptions;
  #known: ClusterConfigurationSpec | undefined;
  #problem: string | undefined;
  readonly #listeners: ((spec: ClusterConfigurationSpec) => void)[] = [];
  readonly #changes = new Notifier();
  /** Fires after {@link current} or {@link problem} has changed. */
  readonly changed: Trigger = this.#changes.trigger;

  private constructor(options: ClusterSettingsOptions) {
    this.#options = options;
  }

  static async open(options: ClusterSettingsOptions): Promise<ClusterSettings> {
    const settings = new ClusterSettings(options);
    await settings.#load();
    return settings;
  }

  get current(): ClusterConfigurationSpec {
    return this.#known ?? this.#options.seed;
  }

  /** The spec for a missing ClusterConfiguration. A deleted one is recreated with its last known spec. */
  get initial(): ClusterConfigurationSpec {
    return this.#known ?? { ...NEW_CLUSTER_SETTINGS, ...this.#options.seed };
  }

  /** Whether this node has never read a ClusterConfiguration. */
  get isNew(): boolean {
    return this.#known === undefined;
  }

  /** Why the current ClusterConfiguration is invalid; undefined while it is valid. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Whether hosts with the join key are admitted without approval. False if the only spec that was ever read is invalid. */
  get isOpen(): boolean {
    const isUnknown = this.#known === undefined && this.#problem !== undefined;
    return !isUnknown && this.current.admission.mode === "Open";
  }

  /** Calls `listener` each time a valid spec is read from the API, whether or not it has changed. */
  onRead(listener: (spec: ClusterConfigurationSpec) => void): void {
    this.#listeners.push(listener);
  }

  /** Validates and applies a spec that was read from the API. */
  async follow(spec: unknown): Promise<void> {
    const { logger } = this.#options;
    const parsed = ClusterConfigurationSpecSchema.safeParse(spec ?? {});
    const problem = parsed.success ? undefined : describeIssues(parsed.error.issues);
    const isNewProblem = problem !== this.#problem;
    if (problem !== undefined && isNewProblem)
      logger.error("cannot read the ClusterConfiguration; using the last known settings", { problem });
    this.#problem = problem;
    if (isNewProblem) this.#changes.notify();
    if (!parsed.success) return;
    for (const listener of this.#listeners) listener(parsed.data);
    if (isDeepStrictEqual(parsed.data, this.#known)) return;
    logger.info("applied the ClusterConfiguration", { spec: loggable(parsed.data) });
    this.#known = parsed.data;
    this.#changes.notify();
    await this.#save(parsed.data);
  }

  async #save(spec: ClusterConfigurationSpec): Promise<void> {
    const { path, logger } = this.#options;
    try {
      await writeFileAtomic(path, `${JSON.stringify(spec)}\n`, { mode: 0o600 });
    } catch (error) {
      // Not fatal: the spec is read from the API again. Only a start without Kubernetes uses the outdated copy.
      logger.warn("could not save the ClusterConfiguration", { path, error: describeError(error) });
    }
  }

  async #load(): Promise<void> {
    const { path, logger } = this.#options;
    try {
      const text = await readFileIfExists(path);
      if (text) this.#known = ClusterConfigurationSpecSchema.parse(JSON.parse(text.toString("utf8")));
    } catch (error) {
      logger.warn(
        "cannot read the saved ClusterConfiguration; using the config file until Kubernetes responds",
        {
          path,
          error: describeError(error),
        },
      );
    }
  }
}

/** The files and scripts of `spec.hosts` may contain secrets, so only the names of its entries are logged. */
export function loggable(spec: ClusterConfigurationSpec): object {
  return { ...spec, ...(spec.hosts && { hosts: spec.hosts.map(({ name }) => name) }) };
}

/** Formats each issue like "spec.servers.maximum: write 1, 3 or 5". */
function describeIssues(
  issues: readonly { readonly path: readonly PropertyKey[]; readonly message: string }[],
) {
  return issues.map(({ path, message }) => `${["spec", ...path].join(".")}: ${message}`).join("; ");
}
