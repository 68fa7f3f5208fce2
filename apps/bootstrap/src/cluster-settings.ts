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
  /** Where the ClusterConfiguration is kept as it was read last. */
  readonly path: string;
  /** What this machine's own file says: it counts until there is a ClusterConfiguration. */
  readonly seed: ClusterConfigurationSpec;
  readonly logger: Logger;
}

/**
 * The settings that all machines share, as this one knows them: by the ClusterConfiguration as it was read last, also before
 * Kubernetes answers after a start; by this machine's own file only until one was read. One that cannot be read changes nothing.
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
    await settings.#recall();
    return settings;
  }

  get current(): ClusterConfigurationSpec {
    return this.#known ?? this.#options.seed;
  }

  /** The spec for a missing ClusterConfiguration. A deleted one returns as it was. */
  get initial(): ClusterConfigurationSpec {
    return this.#known ?? { ...NEW_CLUSTER_SETTINGS, ...this.#options.seed };
  }

  /** Why the ClusterConfiguration is not followed as it is now; undefined while it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Whether holders of the join key are let in unattended. Nobody is while all that is known is that a wish cannot be read. */
  get isOpen(): boolean {
    const isUnknown = this.#known === undefined && this.#problem !== undefined;
    return !isUnknown && this.current.admission.mode === "Open";
  }

  /** Calls `listener` each time a valid spec is read from the API, whether or not it has changed. */
  onRead(listener: (spec: ClusterConfigurationSpec) => void): void {
    this.#listeners.push(listener);
  }

  /** Follows the spec of the ClusterConfiguration, as somebody wrote it. */
  async follow(written: unknown): Promise<void> {
    const { logger } = this.#options;
    const parsed = ClusterConfigurationSpecSchema.safeParse(written ?? {});
    const problem = parsed.success ? undefined : describeIssues(parsed.error.issues);
    const isNewProblem = problem !== this.#problem;
    if (problem !== undefined && isNewProblem)
      logger.error("cannot read the ClusterConfiguration; using the last known settings", { problem });
    this.#problem = problem;
    if (isNewProblem) this.#changes.notify();
    if (!parsed.success) return;
    for (const listener of this.#listeners) listener(parsed.data);
    if (isDeepStrictEqual(parsed.data, this.#known)) return;
    logger.info("applied the ClusterConfiguration", { spec: parsed.data });
    this.#known = parsed.data;
    this.#changes.notify();
    await this.#keep(parsed.data);
  }

  async #keep(spec: ClusterConfigurationSpec): Promise<void> {
    const { path, logger } = this.#options;
    try {
      await writeFileAtomic(path, `${JSON.stringify(spec)}\n`, { mode: 0o600 });
    } catch (error) {
      // It is read from the API again; only a start without Kubernetes goes by an older one.
      logger.warn("could not save the ClusterConfiguration", { path, error: describeError(error) });
    }
  }

  async #recall(): Promise<void> {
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

/** "spec.servers.maximum: write 1, 3 or 5", each. */
function describeIssues(
  issues: readonly { readonly path: readonly PropertyKey[]; readonly message: string }[],
) {
  return issues.map(({ path, message }) => `${["spec", ...path].join(".")}: ${message}`).join("; ");
}
