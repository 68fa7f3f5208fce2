import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import type { ReceivedBeacon } from "./beacon.ts";
import type { BeaconSender } from "./beacon-sender.ts";
import { diagnose, type FormationContext } from "../context.ts";
import { frame } from "../records/frame.ts";
import type { GenesisBallot } from "../paxos/genesis.ts";
import { revocationKey, type Ledger, type Statement } from "../records/ledger.ts";
import { openNotice, signDissolutionNotice, signNotice } from "../admission/notice.ts";

export interface BeaconResponderOptions {
  readonly context: FormationContext;
  readonly ledger: Ledger;
  readonly beacons: BeaconSender;
  readonly genesisBallot: GenesisBallot;
}

/** Handles beacons on a member: contacts other members, responds to searching nodes and notifies revoked ones. */
export class BeaconResponder {
  readonly #options: BeaconResponderOptions;

  constructor(parts: BeaconResponderOptions) {
    this.#options = parts;
  }

  onBeacon(beacon: ReceivedBeacon, from: Address, now: Instant): void {
    const { context, ledger, beacons, genesisBallot } = this.#options;
    const { clusterId } = ledger.genesis;
    const others = context.peers();
    if (beacon.clusterId !== undefined && beacon.clusterId !== clusterId) {
      if (beacon.keyRelation !== "same-key") return;
      const dissolution = ledger.dissolutions.of(beacon.clusterId);
      if (!dissolution) diagnose(context, { kind: "other-cluster", clusterId: beacon.clusterId }, now);
      if ((!dissolution && !beacon.isDirect) || !beacons.mayRespond(beacon, others.length, now)) return;
      if (dissolution) this.#sendDissolutionNotice(from, dissolution.bytes);
      else beacons.respond(from, beacon.tag);
      return;
    }
    const isMember = beacon.clusterId === clusterId;
    if (isMember && !ledger.roster.isRevoked(beacon.nodeId)) {
      const isKnown = others.some(({ nodeId, isAlive }) => isAlive && nodeId === beacon.nodeId);
      // Any node can claim membership, and contacting it costs messages. A node that was admitted elsewhere
      // has the join key or knows this node.
      const isLikely = ledger.roster.isAdmitted(beacon.nodeId) || beacon.keyRelation === "same-key";
      if (!isKnown && isLikely) context.emit({ kind: "meet", nodeId: beacon.nodeId, address: from });
      return;
    }
    if (!beacons.mayRespond(beacon, others.length, now)) return;
    if (isMember) return this.notify(beacon.nodeId, from);
    const isInitialMember = ledger.roster.isFounder(beacon.nodeId) && ledger.roster.isAdmitted(beacon.nodeId);
    if (isInitialMember && beacon.keyRelation === "same-key")
      genesisBallot.announce(from, ledger.genesis.bytes);
    beacons.respond(from, beacon.tag);
    // It may be waiting for a cluster that has merged into another.
    if (beacon.keyRelation === "same-key")
      for (const { bytes } of ledger.dissolutions.all) this.#sendDissolutionNotice(from, bytes);
  }

  /** Sends a revoked node its revocation. */
  notify(nodeId: NodeId, address: Address): void {
    const { context, ledger } = this.#options;
    const revocation = ledger.roster.revocationOf(nodeId);
    if (!revocation) return;
    context.emit({ kind: "send", to: address, bytes: frame(signNotice(revocation, context.identity)) });
  }

  #sendDissolutionNotice(address: Address, dissolution: Uint8Array): void {
    const { emit, identity } = this.#options.context;
    emit({ kind: "send", to: address, bytes: frame(signDissolutionNotice(dissolution, identity)) });
  }

  /**
   * Returns this node's revocation from a notice, but only if a member sent it. A revoked server still has
   * the authority key, and could otherwise revoke all other nodes on its own.
   */
  openNotice(bytes: Uint8Array): Statement | undefined {
    const { context, ledger } = this.#options;
    const { revocation, from } = openNotice(bytes);
    if (!ledger.roster.isAdmitted(from)) return undefined;
    return { key: revocationKey(context.identity.nodeId), bytes: revocation };
  }
}
