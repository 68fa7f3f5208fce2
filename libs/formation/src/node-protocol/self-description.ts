import { GENESIS_RING_KEY_ID } from "@cluster-os/admission";
import type { NodeDescription } from "@cluster-os/membership";
import type { Ledger } from "../records/ledger.ts";
import type { Lifecycle, NodeProtocolOptions, OwnDescription } from "./node-protocol-interface.ts";

const READY_STATE = "ready";

export interface SelfDescriptionOptions extends Pick<
  NodeProtocolOptions,
  "wireguardKey" | "sealing" | "description"
> {
  /** Undefined until this node is a member. */
  readonly ledger: () => Ledger | undefined;
  readonly replacesUnfitServers: () => boolean;
}

/** Builds this node's description from the app's fields, its keys and its lifecycle stage. */
export class SelfDescription {
  readonly #options: SelfDescriptionOptions;
  #appFields: OwnDescription;
  #wasServing = false;
  #publishedLifecycle: Lifecycle | undefined;

  constructor(options: SelfDescriptionOptions) {
    this.#options = options;
    this.#appFields = options.description;
  }

  get lifecycle(): Lifecycle {
    if (!this.#options.ledger()) return "join";
    if (this.#appFields.kubernetes.state === READY_STATE) return "serve";
    return this.#wasServing ? "reconfigure" : "converge";
  }

  get serverLimits(): OwnDescription["serverLimits"] {
    return this.#appFields.serverLimits;
  }

  /** Replaces the app's fields. */
  change(appFields: OwnDescription): void {
    this.#appFields = appFields;
  }

  /** Updates the lifecycle at the end of a step. Returns whether it differs from the last published one. */
  followLifecycle(): boolean {
    const { lifecycle } = this;
    if (lifecycle === "serve") this.#wasServing = true;
    return lifecycle !== this.#publishedLifecycle;
  }

  /** Returns the description and marks its lifecycle as published. */
  publish(): NodeDescription {
    this.#publishedLifecycle = this.lifecycle;
    return this.whole;
  }

  get whole(): NodeDescription {
    const { wireguardKey, sealing, ledger, replacesUnfitServers } = this.#options;
    const { nextWireguardKey, wireguardProof, nextWireguardProof, ...description } = this.#appFields;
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
