import { isDeepStrictEqual } from "node:util";
import type { Distribution, KubernetesStatus } from "@cluster-os/kubernetes";
import { Notifier, type Trigger } from "@cluster-os/reconcile";

/**
 * Lets the Kubernetes loop reuse the control plane's own requests. That loop probes rarely, and `suspected` fires when those
 * requests indicate that the health of the API server or etcd has changed.
 */
export class StatusProbe {
  readonly #distribution: Pick<Distribution, "status">;
  readonly #suspicions = new Notifier();
  #last: KubernetesStatus | undefined;
  #isFailing = false;

  readonly suspected: Trigger = this.#suspicions.trigger;

  constructor(distribution: Pick<Distribution, "status">) {
    this.#distribution = distribution;
  }

  /** Queries the status, and fires if it differs from the previous result. */
  async status(signal: AbortSignal): Promise<KubernetesStatus> {
    const status = await this.#distribution.status(signal);
    if (!isDeepStrictEqual(status, this.#last)) this.#suspicions.notify();
    this.#last = status;
    return status;
  }

  /** Runs API requests, and fires when they start to fail. */
  async watch(requests: () => Promise<void>): Promise<void> {
    try {
      await requests();
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) this.#suspicions.notify();
      this.#isFailing = true;
      throw error;
    }
  }
}
