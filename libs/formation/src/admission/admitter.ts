import type { NodeId } from "@cluster-os/identity";
import { decodeCbor, encodeCbor, signingKeyFromSeed } from "@cluster-os/identity";
import { AdmissionError, signAdmission, signRevocation } from "@cluster-os/admission";
import type { Address } from "@cluster-os/membership";
import { randomInteger, type Instant } from "@cluster-os/std";
import { z } from "zod";
import { Bytes } from "../records/fields.ts";
import {
  openJoinRequest,
  sealJoinResponse,
  unsealJoinRequest,
  type VerifiedJoinRequest,
} from "./join-messages.ts";
import type { FormationContext } from "../context.ts";
import type { RevocationDecision } from "../formation-interface.ts";
import { frame } from "../records/frame.ts";
import { admissionKey, revocationKey, type Ledger, type Statement } from "../records/ledger.ts";
import { isUsableAgreementKey } from "../records/usable-key.ts";

/** Where to send a response: the joining node's address as seen by `via`, or by this member if there is no relay. */
interface ReplyTo {
  readonly address: Address;
  readonly via: NodeId | undefined;
}

interface PendingRequest {
  readonly request: VerifiedJoinRequest;
  readonly replyTo: ReplyTo;
  readonly announcedAt: Instant;
}

const Relayed = z.object({ applicant: Bytes, address: z.string().max(100) });
const RelayedResponse = z.object({ answer: Bytes, address: z.string().max(100) });

/** The limit on pending join requests. The oldest are dropped, and their senders retry. */
const MAX_PENDING = 500;
/** A repeated join request is reported to the app again after this time. */
const ANNOUNCE_AGAIN_MS = 10_000;

/**
 * Handles join requests on a member. Any member responds to a node that is already admitted. Other requests
 * go to a server, which reports them to its app and responds once `admit` provides an index. A response takes
 * the same path as its request, because a link-local address is valid only for the member that received from
 * it.
 */
export class Admitter {
  readonly #context: FormationContext;
  readonly #ledger: Ledger;
  /** Stores and gossips a record that this server signed. */
  readonly #publish: (statement: Statement) => void;
  readonly #pending = new Map<NodeId, PendingRequest>();

  constructor(context: FormationContext, ledger: Ledger, publish: (statement: Statement) => void) {
    this.#context = context;
    this.#ledger = ledger;
    this.#publish = publish;
  }

  /** Handles a join request from the LAN. Throws a RecordError or SealError if it is invalid. */
  receive(bytes: Uint8Array, from: Address, now: Instant): void {
    const request = unsealJoinRequest(bytes, this.#context.sealing);
    this.#consider(request, { address: from, via: undefined }, now);
  }

  /** Handles a join request that another member relayed. */
  receiveRelayed(via: NodeId, body: Uint8Array, now: Instant): void {
    const { applicant, address } = Relayed.parse(decodeCbor(body));
    this.#consider(applicant, { address, via }, now);
  }

  /** Forwards a response to a joining node whose request this member relayed. */
  forwardResponse(body: Uint8Array): void {
    const { answer, address } = RelayedResponse.parse(decodeCbor(body));
    this.#context.emit({ kind: "send", to: address, bytes: frame(answer) });
  }

  /** On a server: signs a node's admission under an index, and responds if the node is waiting. Idempotent. */
  admit(nodeId: NodeId, index: number): void {
    const { store, wallTime } = this.#context;
    const { genesis, roster } = this.#ledger;
    const seed = store.state.authoritySeed;
    if (!seed || roster.isRevoked(nodeId)) return;
    if (!roster.isAdmitted(nodeId)) {
      const payload = { clusterId: genesis.clusterId, nodeId, index, admittedAt: wallTime() };
      this.#publish({ key: admissionKey(nodeId), bytes: signAdmission(payload, signingKeyFromSeed(seed)) });
    }
    const waiting = this.#pending.get(nodeId);
    this.#pending.delete(nodeId);
    if (waiting && this.#ledger.roster.isAdmitted(nodeId)) this.#respond(waiting.request, waiting.replyTo);
  }

  /** On a server: signs a node's revocation. Idempotent. */
  revoke({ nodeId, revokedAt = this.#context.wallTime(), retiredJoinKeys = [] }: RevocationDecision): void {
    const { store } = this.#context;
    const { genesis, roster } = this.#ledger;
    const seed = store.state.authoritySeed;
    this.#pending.delete(nodeId);
    if (!seed || roster.isRevoked(nodeId)) return;
    const payload = {
      clusterId: genesis.clusterId,
      nodeId,
      revokedAt,
      retiredJoinKeys: [...retiredJoinKeys],
    };
    this.#publish({ key: revocationKey(nodeId), bytes: signRevocation(payload, signingKeyFromSeed(seed)) });
  }

  #consider(bytes: Uint8Array, replyTo: ReplyTo, now: Instant): void {
    const request = openJoinRequest(bytes, this.#context.joinKeys);
    const { nodeId, clusterId } = request;
    if (!isUsableAgreementKey(request.sealingKey))
      throw new AdmissionError(`nothing can be sealed to ${nodeId}`);
    if (clusterId !== this.#ledger.genesis.clusterId || this.#ledger.roster.isRevoked(nodeId)) return;
    if (this.#ledger.roster.isAdmitted(nodeId)) return this.#respond(request, replyTo);
    if (this.#context.store.state.authoritySeed) return this.#announce(request, replyTo, now);
    // Relay only once: a request from another member is not forwarded again.
    if (replyTo.via === undefined) this.#relay(request, replyTo.address);
  }

  #announce(request: VerifiedJoinRequest, replyTo: ReplyTo, now: Instant): void {
    const { nodeId, wireguardKey, sealingKey, joinKey } = request;
    const hasJoinKey = joinKey !== undefined && !this.#ledger.isRetired(joinKey.id);
    const known = this.#pending.get(nodeId);
    const isDue = !known || now - known.announcedAt >= ANNOUNCE_AGAIN_MS;
    this.#pending.delete(nodeId);
    this.#pending.set(nodeId, { request, replyTo, announcedAt: isDue ? now : known.announcedAt });
    const oldest = this.#pending.keys().next().value;
    if (this.#pending.size > MAX_PENDING && oldest) this.#pending.delete(oldest);
    if (isDue) {
      this.#context.emit({
        kind: "application",
        applicant: { nodeId, wireguardKey, sealingKey, hasJoinKey },
      });
    }
  }

  #relay(request: VerifiedJoinRequest, address: Address): void {
    const { peers, rng, emit } = this.#context;
    const servers = peers().filter(({ isAlive, isServer }) => isAlive && isServer);
    const server = servers[randomInteger(rng, servers.length)];
    if (!server) return;
    const body = encodeCbor({ applicant: request.bytes, address });
    emit({ kind: "send-to-member", to: server.nodeId, topic: "formation/application", body });
  }

  #respond(request: VerifiedJoinRequest, { address, via }: ReplyTo): void {
    const { store, emit, identity, rng, joinKeys } = this.#context;
    const admission = this.#ledger.roster.admissionOf(request.nodeId);
    const content = {
      nonce: request.nonce,
      genesis: this.#ledger.genesis.bytes,
      ...(admission && { admission }),
      ringKeys: store.state.ringKeys,
      ringRecords: store.state.ringRecords,
      revocations: store.state.revocations,
    };
    const joinKey = request.joinKey ?? joinKeys.newest;
    const response = sealJoinResponse(content, request, { identity, rng, joinKey });
    if (via === undefined) emit({ kind: "send", to: address, bytes: frame(response) });
    else
      emit({
        kind: "send-to-member",
        to: via,
        topic: "formation/answer",
        body: encodeCbor({ answer: response, address }),
      });
  }
}
