import { isAgreementKeyProven, type AgreementKey, type NodeId } from "@cluster-os/identity";
import type { WireGuardKeyFiles } from "@cluster-os/identity/drivers";
import { proveAgreementKey } from "@cluster-os/identity/prover";
import { planRotation, type RotationPolicy } from "@cluster-os/mesh";
import { toHex, type Logger } from "@cluster-os/std";

/** The purpose string of WireGuard key proofs, so that a proof for another of the node's keys is not accepted. */
const PURPOSE = "wireguard-key";

/** Verifies a member's proof that it has the private key of the WireGuard key that it announces. */
export function isMeshKeyProven(key: Uint8Array, proof: Uint8Array | undefined, nodeId: NodeId): boolean {
  return proof !== undefined && isAgreementKeyProven(key, proof, PURPOSE, nodeId);
}

/** Creates the proof that {@link isMeshKeyProven} checks. */
export function proveMeshKey(key: AgreementKey, nodeId: NodeId): Uint8Array {
  return proveAgreementKey(key, PURPOSE, nodeId);
}

/** The WireGuard keys that a node announces to the members, each with its proof of possession. */
export interface DescribedKeys {
  readonly wireguardKey: Uint8Array;
  readonly wireguardProof: Uint8Array;
  readonly nextWireguardKey?: Uint8Array;
  readonly nextWireguardProof?: Uint8Array;
}

export interface MeshKeysOptions {
  /** The owner of the keys. */
  readonly nodeId: NodeId;
  readonly current: AgreementKey;
  readonly files: Pick<WireGuardKeyFiles, "currentAgeMs" | "next" | "make" | "adopt">;
  /** Called when the announced keys have changed, so that they are gossiped. */
  readonly onAnnounced: () => void;
  /** Called when the key in use has changed, so that the device is reconfigured. `onAnnounced` follows. */
  readonly onSwitched: () => void;
  readonly policy?: RotationPolicy;
  readonly logger: Logger;
}

/** Rotates this node's WireGuard keys on schedule. A new key is announced first, and used once the members know it. */
export class MeshKeys {
  readonly #options: MeshKeysOptions;
  #current: AgreementKey;
  #next: AgreementKey | undefined;
  readonly #proofs = new WeakMap<AgreementKey, Uint8Array>();

  constructor(options: MeshKeysOptions) {
    this.#options = options;
    this.#current = options.current;
  }

  /** The key of the device. */
  get current(): AgreementKey {
    return this.#current;
  }

  /** Returns the keys to announce to the other members. */
  described(): DescribedKeys {
    const next = this.#next;
    return {
      wireguardKey: this.#current.publicKey,
      wireguardProof: this.#prove(this.#current),
      ...(next && { nextWireguardKey: next.publicKey, nextWireguardProof: this.#prove(next) }),
    };
  }

  async round(): Promise<void> {
    const { files, onAnnounced, onSwitched, policy, logger } = this.#options;
    const found = await files.next();
    // The key was generated before a restart, and has to be announced again.
    if (found && !this.#next) return this.#announce(found.key);
    const observed = { currentAgeMs: await files.currentAgeMs(), nextAgeMs: found?.ageMs, isAsked: false };
    switch (planRotation(observed, policy)) {
      case "announce":
        return this.#announce(await files.make());
      case "switch":
        if (!this.#next) return;
        await files.adopt();
        this.#current = this.#next;
        this.#next = undefined;
        logger.info("switched to a new WireGuard key", { publicKey: toHex(this.#current.publicKey) });
        onSwitched();
        return onAnnounced();
      case undefined:
        return;
    }
  }

  /** Caches the proof for each key, because it takes several milliseconds to compute. */
  #prove(key: AgreementKey): Uint8Array {
    const known = this.#proofs.get(key);
    if (known) return known;
    const proof = proveMeshKey(key, this.#options.nodeId);
    this.#proofs.set(key, proof);
    return proof;
  }

  #announce(next: AgreementKey): void {
    this.#next = next;
    this.#options.logger.info("announced a new WireGuard key", { publicKey: toHex(next.publicKey) });
    this.#options.onAnnounced();
  }
}
