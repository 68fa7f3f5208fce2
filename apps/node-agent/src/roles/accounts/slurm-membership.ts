import { readSlurmConfig, type SlurmClusterObject } from "@cluster-os/api";
import type { KubeObject } from "@cluster-os/kube";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import type { Watched } from "../role.ts";

export interface MembershipSources {
  /** Starts to watch the ConfigMap with SLURM's configuration. */
  readonly watchConfig: () => Watched<KubeObject | undefined>;
  readonly nodeName: (signal: AbortSignal) => Promise<string>;
}

/** Finds out whether `nodeLabels` leaves this node out of SLURM. Without `nodeLabels`, it starts no watch. */
export class SlurmMembership {
  readonly #sources: MembershipSources;
  #config: Watched<KubeObject | undefined> | undefined;
  #read: KubeObject | undefined;
  #isOutside = true;
  readonly #changes = new Notifier();
  /** Fires when SLURM's configuration changes, once `isOutside` has needed it. */
  readonly changed: Trigger = this.#changes.trigger;

  constructor(sources: MembershipSources) {
    this.#sources = sources;
  }

  /** Undefined until the API has responded. While the configuration is missing or damaged, the last result stays. */
  async isOutside(
    cluster: SlurmClusterObject | undefined,
    signal: AbortSignal,
  ): Promise<boolean | undefined> {
    const { nodeLabels } = (cluster?.spec ?? {}) as { readonly nodeLabels?: object };
    if (Object.keys(nodeLabels ?? {}).length === 0) return false;
    if (!this.#config) {
      this.#config = this.#sources.watchConfig();
      this.#config.changed(this.#changes.notify);
    }
    const { hasSynced, isDenied, value } = this.#config;
    if (!hasSynced && !isDenied) return undefined;
    if (value !== this.#read) {
      const nodes = readSlurmConfig(value)?.nodes;
      if (nodes) this.#isOutside = nodes[await this.#sources.nodeName(signal)] === undefined;
      this.#read = value;
    }
    return this.#isOutside;
  }
}
