import { GENESIS_RING_KEY_ID } from "@cluster-os/admission";
import type { NodeDescription } from "@cluster-os/membership";
import type { Ledger } from "../records/ledger.ts";
import type { Lifecycle, NodeProtocolOptions, OwnDescription } from "./node-protocol-interface.ts";

const READY_STATE = "ready";

export interface SelfDescriptionOptions extends Pick<
  NodeProtocolOptions,
  "wireguardKey" | "sealing" | "description"
> {
  /** Undefined until this machine is a member. */
  readonly ledger: () => Ledger | undefined;
  readonly replacesUnfitServers: () => boolean;
}

/** What this node says of itself: what the app told it to say, its keys, and where it is in its lifecycle. */
export class SelfDescription {
  readonly #options: SelfDescriptionOptions;
  #told: OwnDescription;
  #wasServing = false;
  #saidLifecycle: Lifecycle | undefined;

  constructor(options: SelfDescriptionOptions) {
    this.#options = options;
    this.#told = options.description;
  }

  get lifecycle(): Lifecycle {
    if (!this.#options.ledger()) return "join";
    if (this.#told.kubernetes.state === READY_STATE) return "serve";
    return this.#wasServing ? "reconfigure" : "converge";
  }

  get serverLimits(): OwnDescription["serverLimits"] {
    return this.#told.serverLimits;
  }

  /** The app has something else to say. */
  change(told: OwnDescription): void {
    this.#told = told;
  }

  /** Follows the lifecycle at the end of a step; gives whether it has changed since it was said. */
  followLifecycle(): boolean {
    const { lifecycle } = this;
    if (lifecycle === "serve") this.#wasServing = true;
    return lifecycle !== this.#saidLifecycle;
  }

  /** What is said from now on. */
  say(): NodeDescription {
    this.#saidLifecycle = this.lifecycle;
    return this.whole;
  }

  get whole(): NodeDescription {
    const { wireguardKey, sealing, ledger, replacesUnfitServers } = this.#options;
    const { nextWireguardKey, wireguardProof, nextWireguardProof, ...description } = this.#told;
    return {
      ...description,
      wireguardKey: new Uint8Array(description.wireguardKey ?? wireguardKey),
      ...(wireguardProof && { wireguardProof: new Uint8Array(wireguardProof) }),
      ...(nextWireguardKey && { nextWireguardKey: new Uint8Array(nextWireguardKey) }),
      ...(nextWireguardProof && { nextWireguardProof: new Uint8Array(nextWireguardProof) }),
      sealingKey: new Uint8Array(sealing.publicKey),
      ringKeyId: ledger()?.ring.ring.newestHeld ?? GENESIS_RING_KEY_ID,
      lifecycle: this.lifecycle,
      ...(replacesUnfitServers() && { replacesUnfitServers: true }),
    };
  }
}
