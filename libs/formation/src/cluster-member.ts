import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import { Admitter } from "./admission/admitter.ts";
import type { HeardBeacon } from "./discovery/beacon.ts";
import type { BeaconSender } from "./discovery/beacon-sender.ts";
import { diagnose, type FormationContext } from "./context.ts";
import { EpochBallot } from "./paxos/epoch.ts";
import { dissolutionOf, openOwnFarewell } from "./merge/farewell.ts";
import type { FormationInput, RevocationDecision } from "./formation-interface.ts";
import { recordName } from "./records/frame.ts";
import type { GenesisBallot } from "./paxos/genesis.ts";
import { Greeter } from "./discovery/greeter.ts";
import { dissolutionKey, ESTABLISHED_KEY, type Ledger, type Statement } from "./records/ledger.ts";
import { Meetings, type OtherCluster } from "./merge/meetings.ts";
import { RingKeeper } from "./keyring/ring-keeper.ts";
import type { Epoch } from "./state.ts";
import type { FormationTopic } from "./topic.ts";

/** What means something to members alone. */
export type MemberInput = Exclude<FormationInput, { readonly kind: "wake" | "datagram" }>;

export interface ClusterMemberParts {
  readonly beacons: BeaconSender;
  readonly genesisBallot: GenesisBallot;
  readonly now: Instant;
}

/** What a machine does as a member: greets and admits others, keeps ring keys, and has a say in who begins Kubernetes. */
export class ClusterMember {
  readonly ledger: Ledger;
  readonly #context: FormationContext;
  readonly #admitter: Admitter;
  readonly #epochs: EpochBallot;
  readonly #ring: RingKeeper;
  readonly #greeter: Greeter;
  readonly #meetings: Meetings;
  #isEstablishedAnnounced = false;
  #isEndAnnounced = false;

  constructor(
    context: FormationContext,
    ledger: Ledger,
    { beacons, genesisBallot, now }: ClusterMemberParts,
  ) {
    this.#context = context;
    this.ledger = ledger;
    const state = (statement: Statement): void => this.#state(statement);
    this.#greeter = new Greeter({ context, ledger, beacons, genesisBallot });
    this.#ring = new RingKeeper(context, ledger, {
      now,
      state,
      tell: (address) => beacons.tell(address),
      notify: (nodeId, address) => this.#greeter.notify(nodeId, address),
    });
    this.#admitter = new Admitter(context, ledger, state);
    this.#epochs = new EpochBallot(context, ledger, now, (record) =>
      state({ key: ESTABLISHED_KEY, bytes: record }),
    );
    this.#meetings = new Meetings(context, ledger);
  }

  get wakeAt(): Instant {
    return Math.min(this.#epochs.wakeAt, this.#ring.wakeAt);
  }

  get epoch(): Epoch | undefined {
    return this.#epochs.current;
  }

  /** Whether this machine is a member no longer, and never will be again. */
  get isRevoked(): boolean {
    return this.ledger.roster.isRevoked(this.#context.identity.nodeId);
  }

  otherClusters(now: Instant): readonly OtherCluster[] {
    return this.#meetings.others(now);
  }

  drive(now: Instant): void {
    this.#epochs.drive(now);
    this.#ring.drive(now);
  }

  /** Says what holds now and was not said yet in this process. */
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
        return this.#hearMember(input.from, input.topic, input.body, now);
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
        return this.#meetings.tell(input.standing, now);
      case "dissolve":
        return this.#state(dissolutionOf(this.#context, this.ledger, input.into));
      case "unknown-ring-key":
        return this.#ring.miss(input, now);
      default:
        input satisfies never;
    }
  }

  /** A record from the network. Throws errors that name what is not genuine. */
  receive(record: Uint8Array, from: Address, now: Instant): void {
    switch (recordName(record)) {
      case "application":
        return this.#admitter.receive(record, from, now);
      case "ring-request":
        return this.#ring.receiveRequest(record, from, now);
      case "ring-handing":
        return this.#ring.receiveHanding(record, from, now);
      case "notice":
        return this.#state(this.#greeter.openNotice(record));
      case "farewell":
        return this.#hearFarewell(record);
      case "meeting":
        return this.#meetings.receive(record, now);
      default:
        return;
    }
  }

  /** Somebody else's beacon. */
  hear(beacon: HeardBeacon, from: Address, now: Instant): void {
    this.#greeter.hear(beacon, from, now);
    if (beacon.clusterId === this.ledger.genesis.clusterId)
      this.#ring.hear(beacon.nodeId, beacon.ringKeyId, from, now);
  }

  #hearMember(from: NodeId, topic: FormationTopic, body: Uint8Array, now: Instant): void {
    switch (topic) {
      case "formation/epoch":
        return this.#epochs.receive(from, body, now);
      case "formation/application":
        return this.#admitter.receiveRelayed(from, body, now);
      case "formation/answer":
        return this.#admitter.passAnswer(body);
      case "formation/standing":
        return this.#meetings.receiveRelayed(body, now);
      default:
        topic satisfies never;
    }
  }

  #hearFarewell(record: Uint8Array): void {
    const farewell = openOwnFarewell(this.#context, this.ledger, record);
    if (farewell) this.#state({ key: dissolutionKey(farewell.clusterId), bytes: farewell.bytes });
  }

  /** The node is told, too: from the moment it is revoked nobody gossips with it. */
  #revoke(decision: RevocationDecision): void {
    const address = this.#context.peers().find(({ nodeId }) => nodeId === decision.nodeId)?.address;
    this.#admitter.revoke(decision);
    if (address !== undefined && address !== "") this.#greeter.notify(decision.nodeId, address);
  }

  /** Takes a statement to heart and has it spread; on disk at once, since others will act on it. */
  #state(statement: Statement | undefined): void {
    if (!statement) return;
    const { store, emit } = this.#context;
    this.ledger.learn(statement, -Infinity);
    store.change({});
    emit({ kind: "publish", ...statement });
  }
}
