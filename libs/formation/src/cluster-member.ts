import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import { Admitter } from "./admission/admitter.ts";
import type { ReceivedBeacon } from "./discovery/beacon.ts";
import type { BeaconSender } from "./discovery/beacon-sender.ts";
import { diagnose, type FormationContext } from "./context.ts";
import { EpochBallot } from "./paxos/epoch.ts";
import { dissolutionOf, openOwnDissolutionNotice } from "./merge/dissolution.ts";
import type { FormationInput, RevocationDecision } from "./formation-interface.ts";
import { recordName } from "./records/frame.ts";
import type { GenesisBallot } from "./paxos/genesis.ts";
import { BeaconResponder } from "./discovery/beacon-responder.ts";
import { dissolutionKey, ESTABLISHED_KEY, type Ledger, type Statement } from "./records/ledger.ts";
import { ReportExchange, type OtherCluster } from "./merge/report-exchange.ts";
import { KeyRingManager } from "./keyring/keyring-manager.ts";
import type { Epoch } from "./state.ts";
import type { FormationTopic } from "./topic.ts";

/** The inputs that apply only to members. */
export type MemberInput = Exclude<FormationInput, { readonly kind: "wake" | "datagram" }>;

export interface ClusterMemberOptions {
  readonly beacons: BeaconSender;
  readonly genesisBallot: GenesisBallot;
  readonly now: Instant;
}

/**
 * The behavior of a member: it responds to beacons, admits nodes, manages gossip keys and votes on the
 * Kubernetes initializer.
 */
export class ClusterMember {
  readonly ledger: Ledger;
  readonly #context: FormationContext;
  readonly #admitter: Admitter;
  readonly #epochs: EpochBallot;
  readonly #ring: KeyRingManager;
  readonly #responder: BeaconResponder;
  readonly #reportExchange: ReportExchange;
  #isEstablishedAnnounced = false;
  #isEndAnnounced = false;

  constructor(
    context: FormationContext,
    ledger: Ledger,
    { beacons, genesisBallot, now }: ClusterMemberOptions,
  ) {
    this.#context = context;
    this.ledger = ledger;
    const publish = (statement: Statement): void => this.#publish(statement);
    this.#responder = new BeaconResponder({ context, ledger, beacons, genesisBallot });
    this.#ring = new KeyRingManager(context, ledger, {
      now,
      publish,
      sendBeacon: (address) => beacons.sendTo(address),
      notify: (nodeId, address) => this.#responder.notify(nodeId, address),
    });
    this.#admitter = new Admitter(context, ledger, publish);
    this.#epochs = new EpochBallot(context, ledger, now, (record) =>
      publish({ key: ESTABLISHED_KEY, bytes: record }),
    );
    this.#reportExchange = new ReportExchange(context, ledger);
  }

  get wakeAt(): Instant {
    return Math.min(this.#epochs.wakeAt, this.#ring.wakeAt);
  }

  get epoch(): Epoch | undefined {
    return this.#epochs.current;
  }

  /** Whether this node was permanently removed from the cluster. */
  get isRevoked(): boolean {
    return this.ledger.roster.isRevoked(this.#context.identity.nodeId);
  }

  otherClusters(now: Instant): readonly OtherCluster[] {
    return this.#reportExchange.others(now);
  }

  drive(now: Instant): void {
    this.#epochs.drive(now);
    this.#ring.drive(now);
  }

  /** Emits the effects for established, revoked and merged states, each once per process. */
  announce(now: Instant): void {
    const { store, dissolutions, emit } = this.#context;
    const { ledger, isRevoked } = this;
    if (!isRevoked && !this.#isEstablishedAnnounced && store.state.established && ledger.established) {
      this.#isEstablishedAnnounced = true;
      emit({ kind: "established", established: ledger.established });
    }
    if (this.#isEndAnnounced) return;
    const dissolution = dissolutions.of(ledger.genesis.clusterId);
    this.#isEndAnnounced = isRevoked || dissolution !== undefined;
    if (isRevoked) diagnose(this.#context, { kind: "revoked" }, now, true);
    else if (dissolution) diagnose(this.#context, { kind: "dissolved", into: dissolution.into }, now, true);
  }

  take(input: MemberInput, now: Instant): void {
    switch (input.kind) {
      case "message":
        return this.#onMemberMessage(input.from, input.topic, input.body, now);
      case "admit":
        return this.#admitter.admit(input.nodeId, input.index);
      case "revoke":
        return this.#revoke(input);
      case "joined":
        return this.#epochs.join(input.epoch, now);
      case "rotate-ring-key":
        this.#ring.rotate(now);
        return;
      case "standing":
        return this.#reportExchange.report(input.standing, now);
      case "dissolve":
        return this.#publish(dissolutionOf(this.#context, this.ledger, input));
      case "unknown-ring-key":
        return this.#ring.miss(input, now);
      default:
        input satisfies never;
    }
  }

  /** Handles a record from the network. Throws if it is invalid. */
  receive(record: Uint8Array, from: Address, now: Instant): void {
    switch (recordName(record)) {
      case "application":
        return this.#admitter.receive(record, from, now);
      case "ring-request":
        return this.#ring.receiveRequest(record, from, now);
      case "ring-handing":
        return this.#ring.receiveTransfer(record, from, now);
      case "notice":
        return this.#publish(this.#responder.openNotice(record));
      case "farewell":
        return this.#onDissolutionNotice(record);
      case "meeting":
        return this.#reportExchange.receive(record, now);
      default:
        return;
    }
  }

  /** Handles another node's beacon. */
  onBeacon(beacon: ReceivedBeacon, from: Address, now: Instant): void {
    this.#responder.onBeacon(beacon, from, now);
    if (beacon.clusterId === this.ledger.genesis.clusterId)
      this.#ring.onKeyAnnounced(beacon.nodeId, beacon.ringKeyId, from, now);
  }

  #onMemberMessage(from: NodeId, topic: FormationTopic, body: Uint8Array, now: Instant): void {
    switch (topic) {
      case "formation/epoch":
        return this.#epochs.receive(from, body, now);
      case "formation/application":
        return this.#admitter.receiveRelayed(from, body, now);
      case "formation/answer":
        return this.#admitter.forwardResponse(body);
      case "formation/standing":
        return this.#reportExchange.receiveRelayed(body, now);
      default:
        topic satisfies never;
    }
  }

  #onDissolutionNotice(record: Uint8Array): void {
    const notice = openOwnDissolutionNotice(this.#context, this.ledger, record);
    if (notice) this.#publish({ key: dissolutionKey(notice.clusterId), bytes: notice.bytes });
  }

  /** Also notifies the node directly, because members stop gossiping with it immediately. */
  #revoke(decision: RevocationDecision): void {
    const address = this.#context.peers().find(({ nodeId }) => nodeId === decision.nodeId)?.address;
    this.#admitter.revoke(decision);
    if (address !== undefined && address !== "") this.#responder.notify(decision.nodeId, address);
  }

  /** Stores and gossips a record. It is persisted immediately, because other nodes will act on it. */
  #publish(statement: Statement | undefined): void {
    if (!statement) return;
    const { store, emit } = this.#context;
    this.ledger.learn(statement, -Infinity);
    store.change({});
    emit({ kind: "publish", ...statement });
  }
}
