import type { NodeId } from "@cluster-os/identity";
import { sealRingKeys, receiveRingKeys, type KeyRing } from "@cluster-os/admission";
import type { Address } from "@cluster-os/membership";
import { shuffled, type Instant } from "@cluster-os/std";
import type { FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import { admissionKey, type Ledger, type Statement } from "../records/ledger.ts";
import { openRingTransfer, openRingRequest, signRingTransfer, signRingRequest } from "./ring-message.ts";
import { RingRotation } from "./ring-rotation.ts";
import { RingSearch } from "./ring-search.ts";
import { isUsableAgreementKey } from "../records/usable-key.ts";

/** How many members are sent a new key directly. The others request it from them. */
const DIRECT_RECIPIENTS = 64;
/** The minimum interval between responses to one member, including notices that it is behind. */
const RESPONSE_INTERVAL_MS = 500;
const MAX_RESPONSE_TIMES = 5_000;

/** A message that could not be decrypted because its key is missing. None of these fields is authenticated. */
export interface MissingKey {
  readonly sender: NodeId;
  readonly from: Address;
  readonly ringKeyId: number;
}

/**
 * Keeps a member's keyring up to date. The authority's key records are gossiped. The keys themselves are sent
 * from member to member in formation messages, encrypted to the recipient and never with a gossip key.
 *
 * A rotation has two stages. While a key is staged, members receive it and can decrypt with it. Once all live
 * members report that they have it, or after a timeout, a server's second record activates it and members
 * encrypt with it. So a live member can always decrypt the others' messages. A member that was offline
 * requests the key from a member that it discovers.
 */
export class KeyRingManager {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  readonly #rotation: RingRotation;
  readonly #search: RingSearch;
  /** Sends a beacon, which shows this member's newest key. */
  readonly #sendBeacon: (address: Address) => void;
  /** Sends a revoked node its revocation. */
  readonly #notify: (nodeId: NodeId, address: Address) => void;
  readonly #respondedAt = new Map<NodeId, Instant>();
  #announced: KeyRing;
  #retireAt: Instant;

  constructor(
    context: FormationContext,
    ledger: Ledger,
    options: {
      readonly now: Instant;
      readonly publish: (statement: Statement) => void;
      readonly sendBeacon: (address: Address) => void;
      readonly notify: (nodeId: NodeId, address: Address) => void;
    },
  ) {
    this.#context = context;
    this.#ledger = ledger;
    this.#sendBeacon = options.sendBeacon;
    this.#notify = options.notify;
    this.#rotation = new RingRotation(context, ledger, options.publish);
    this.#search = new RingSearch(context, ledger);
    this.#announced = ledger.ring.ring;
    this.#retireAt = this.#retirement(options.now);
  }

  get wakeAt(): Instant {
    return Math.min(this.#retireAt, this.#rotation.wakeAt, this.#search.wakeAt);
  }

  drive(now: Instant): void {
    if (this.#rotation.drive(now)) this.rotate(now);
    if (now >= this.#retireAt) this.#ledger.ring.retire();
    this.#announce(now);
    const holder = this.#search.drive(now);
    if (holder) this.#requestKeys(holder.nodeId, holder.address);
  }

  /** On a server: creates a key for all current members. Returns false if a rotation is already in progress. */
  rotate(now: Instant): boolean {
    if (!this.#rotation.start(now)) return false;
    const living = this.#context.peers().filter(({ isAlive }) => isAlive);
    for (const peer of shuffled(this.#context.rng, living).slice(0, DIRECT_RECIPIENTS)) {
      if (peer.sealingKey) this.#sendKeys(peer.nodeId, peer.sealingKey, peer.address);
    }
    return true;
  }

  /** Notes that another member claims to have this key. */
  onKeyAnnounced(nodeId: NodeId, ringKeyId: number | undefined, address: Address, now: Instant): void {
    if (ringKeyId !== undefined && ringKeyId > this.#ring.newestHeld)
      this.#search.want({ nodeId, address, ringKeyId }, now);
  }

  /** Requests the sender's key if it is newer. Otherwise notifies the sender that it is behind. */
  miss({ sender, from, ringKeyId }: MissingKey, now: Instant): void {
    if (!this.#ledger.roster.isAdmitted(sender)) return;
    if (ringKeyId > this.#ring.newestHeld) this.onKeyAnnounced(sender, ringKeyId, from, now);
    else if (this.#mayRespond(sender, now)) this.#sendBeacon(from);
  }

  /** Throws a RecordError, a CodecError or an AdmissionError if the request is invalid. */
  receiveRequest(bytes: Uint8Array, from: Address, now: Instant): void {
    const { clusterId, to, nodeId, sealingKey, newest, admission } = openRingRequest(bytes);
    if (clusterId !== this.#ledger.genesis.clusterId || to !== this.#context.identity.nodeId) return;
    this.#acceptAdmission(nodeId, admission, now);
    if (newest >= this.#ring.newestHeld || !this.#mayRespond(nodeId, now)) return;
    // This may be the only way for a node that was revoked while offline to find out.
    if (this.#ledger.roster.isRevoked(nodeId)) this.#notify(nodeId, from);
    else this.#sendKeys(nodeId, sealingKey, from);
  }

  /** Throws a SealError, or the same errors as {@link receiveRequest}. */
  receiveTransfer(bytes: Uint8Array, from: Address, now: Instant): void {
    const { genesis, ring, roster } = this.#ledger;
    const { box, from: sender } = openRingTransfer(bytes);
    const transfer = receiveRingKeys(this.#context.sealing, box, genesis.clusterId);
    const { keys, records, revocations, admission } = transfer;
    this.#acceptAdmission(sender, admission, now);
    // A revoked server could still sign revocations, so accept them only from a member.
    if (!roster.isAdmitted(sender)) return;
    const next = ring.ring.with({ keys, records });
    for (const revocation of revocations) this.#ledger.learnRevocation(revocation, now);
    // A holder of the key must know the nodes that it excludes, or it could send them the key.
    if (roster.revocationCount < (next.newestRecord?.payload.revocations ?? 0)) return;
    const wasBehind = this.#ring.newestHeld < next.newestHeld;
    ring.take({ keys, records });
    if (!wasBehind) return;
    this.#search.found();
    this.#context.emit({ kind: "meet", nodeId: sender, address: from });
  }

  /** Accepts a node's own admission record, which this member may have missed while offline. */
  #acceptAdmission(nodeId: NodeId, admission: Uint8Array | undefined, now: Instant): void {
    if (admission && this.#ledger.believesNewcomers && !this.#ledger.roster.isAdmitted(nodeId))
      this.#ledger.learn({ key: admissionKey(nodeId), bytes: admission }, now);
  }

  get #ring(): KeyRing {
    return this.#ledger.ring.ring;
  }

  /** Notifies membership of a keyring change, and schedules the removal of old keys. */
  #announce(now: Instant): void {
    const ring = this.#ring;
    if (ring === this.#announced) return;
    const hasNewEncryptionKey = ring.sealing.id !== this.#announced.sealing.id;
    this.#announced = ring;
    if (hasNewEncryptionKey || !ring.hasOldKeys) this.#retireAt = this.#retirement(now);
    this.#context.emit({ kind: "ring-keys" });
  }

  #retirement(now: Instant): Instant {
    return this.#ring.hasOldKeys ? now + this.#context.config.ringRetireMs : Infinity;
  }

  #sendKeys(nodeId: NodeId, sealingKey: Uint8Array, address: Address): void {
    const { roster, genesis } = this.#ledger;
    const { identity, rng, emit } = this.#context;
    if (!roster.isAdmitted(nodeId) || !isUsableAgreementKey(sealingKey)) return;
    const { keys, records } = this.#ring.retired().contents;
    const { revocations } = roster.records();
    const admission = roster.admissionOf(identity.nodeId);
    const transfer = {
      clusterId: genesis.clusterId,
      keys: [...keys],
      records: [...records],
      revocations: [...revocations],
      ...(admission && { admission }),
    };
    const box = sealRingKeys(sealingKey, transfer, rng);
    emit({ kind: "send", to: address, bytes: frame(signRingTransfer(box, identity)) });
  }

  #requestKeys(to: NodeId, address: Address): void {
    const { identity, sealing, emit } = this.#context;
    const { genesis, roster } = this.#ledger;
    const admission = roster.admissionOf(identity.nodeId);
    const request = {
      clusterId: genesis.clusterId,
      to,
      sealingKey: sealing.publicKey,
      newest: this.#ring.newestHeld,
      ...(admission && { admission }),
    };
    emit({ kind: "send", to: address, bytes: frame(signRingRequest(request, identity)) });
  }

  #mayRespond(nodeId: NodeId, now: Instant): boolean {
    if (now - (this.#respondedAt.get(nodeId) ?? -Infinity) < RESPONSE_INTERVAL_MS) return false;
    if (this.#respondedAt.size >= MAX_RESPONSE_TIMES) this.#respondedAt.clear();
    this.#respondedAt.set(nodeId, now);
    return true;
  }
}
