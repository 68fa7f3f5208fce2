import { nodeName, type NodeId } from "@cluster-os/identity";
import type { Distribution } from "@cluster-os/kubernetes";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import type { Logger } from "@cluster-os/std";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";

export const REGISTER_TOPIC = "register-node";

export interface RegistrationOptions {
  readonly distribution: Pick<Distribution, "registerAnew">;
  readonly isServer: (nodeId: NodeId) => boolean;
  readonly logger: Logger;
}

/** Registers this node's Kubernetes Node again when a server has found it missing. */
export class Registration {
  readonly #options: RegistrationOptions;
  readonly #requests = new Notifier();
  #isRequested = false;

  /** Fires when a request waits for the next pass. */
  readonly requested: Trigger = this.#requests.trigger;

  constructor(options: RegistrationOptions) {
    this.#options = options;
  }

  /** Only notes the request: the kubelet must not be restarted in the middle of a join or an upgrade. */
  readonly handler: PeerHandler = (from) => {
    if (!this.#options.isServer(from))
      return Promise.reject(new PeerApiError(403, `${nodeName(from)} is not a server`));
    this.#isRequested = true;
    this.#requests.notify();
    return Promise.resolve(new Uint8Array());
  };

  /** A node that is not ready drops the request. It is starting, and registers then. */
  async round(isReady: boolean, signal: AbortSignal): Promise<void> {
    const { distribution, logger } = this.#options;
    if (this.#isRequested && isReady) {
      await distribution.registerAnew(signal);
      logger.info("restarted the kubelet, because its Kubernetes Node was missing");
    }
    this.#isRequested = false;
  }
}
