import { SealError } from "@cluster-os/identity";
import {
  openInitialMemberSecrets,
  openGenesis,
  type InitialMemberSecrets,
  type Genesis,
} from "@cluster-os/admission";
import type { Address } from "@cluster-os/membership";
import { equalBytes, type Instant } from "@cluster-os/std";
import { JoinRequester, mayJoin } from "./join-requester.ts";
import type { ReceivedBeacon } from "../discovery/beacon.ts";
import type { BeaconSender } from "../discovery/beacon-sender.ts";
import { diagnose, type FormationContext } from "../context.ts";
import { openOwnDissolutionNotice } from "../merge/dissolution.ts";
import { recordName } from "../records/frame.ts";
import { GenesisBallot } from "../paxos/genesis.ts";
import type { JoinStage } from "../node-protocol/node-protocol-interface.ts";

export interface JoinerOptions {
  readonly beacons: BeaconSender;
  readonly now: Instant;
  /** Called when this node becomes a member. `seeds` are addresses of other members. */
  readonly joined: (genesis: Genesis, seeds: readonly Address[], now: Instant) => void;
}

/** The behavior of a node without a cluster: it bootstraps one with other nodes, or requests to join one. */
export class Joiner {
  /** Members also use it, to announce the decision. */
  readonly genesisBallot: GenesisBallot;
  readonly #context: FormationContext;
  readonly #options: JoinerOptions;
  readonly #requester: JoinRequester;
  #hasJoined = false;

  constructor(context: FormationContext, options: JoinerOptions) {
    this.#context = context;
    this.#options = options;
    this.genesisBallot = new GenesisBallot(context, options.now, (record, at) =>
      this.#learnGenesis(record, at),
    );
    this.#requester = new JoinRequester(context);
  }

  get wakeAt(): Instant {
    return Math.min(this.genesisBallot.wakeAt, this.#requester.wakeAt);
  }

  get stage(): JoinStage {
    if (this.#requester.isApplying) return this.#context.joinKey.isPresent ? "applying" : "pending";
    return this.genesisBallot.isUnderWay ? "founding" : "searching";
  }

  /** Restores the stored membership after a restart, if there is one. */
  resume(now: Instant): void {
    const { genesis, ringKeys } = this.#context.store.state;
    if (genesis && ringKeys.length > 0) this.#join(openGenesis(genesis), [], now);
  }

  drive(now: Instant): void {
    this.genesisBallot.drive(now);
    if (!this.#hasJoined) this.#requester.drive(now);
  }

  /** Handles a record from the network. Throws if it is invalid. */
  receive(record: Uint8Array, from: Address, now: Instant): void {
    switch (recordName(record)) {
      case "answer":
        return this.#receiveResponse(record, from, now);
      case "farewell":
        return this.#onDissolutionNotice(record, now);
      default:
        return;
    }
  }

  /** Handles another node's beacon. */
  onBeacon(beacon: ReceivedBeacon, from: Address, now: Instant): void {
    const { beacons } = this.#options;
    if (!this.#context.joinKey.isPresent) diagnose(this.#context, { kind: "no-join-key" }, now);
    if (beacon.isDirect && beacons.mayRespond(beacon, 0, now)) beacons.respond(from, beacon.tag);
  }

  /** Handles a decided genesis record, from this node's own ballot or from a holder of the join key. */
  #learnGenesis(bytes: Uint8Array, now: Instant): void {
    const { store, identity, dissolutions } = this.#context;
    const genesis = openGenesis(bytes);
    // A member that has missed the merge still announces the cluster to its initial members.
    if (dissolutions.of(genesis.clusterId)) return;
    if (store.state.genesis && !equalBytes(store.state.genesis, bytes)) {
      return diagnose(this.#context, { kind: "other-cluster", clusterId: genesis.clusterId }, now);
    }
    if (this.#hasJoined || !mayJoin(this.#context, genesis.clusterId)) return;
    // Store it even if this node is not an initial member, so that it never bootstraps another cluster.
    if (!store.state.genesis) store.change({ genesis: bytes });
    if (!genesis.payload.founders.some(({ nodeId }) => nodeId === identity.nodeId)) return;
    const secrets = this.#openSecrets(genesis, now);
    if (!secrets) return;
    const { ringKey, authoritySeed } = secrets;
    store.change({
      ringKeys: [ringKey],
      replacesUnfitServers: true,
      ...(authoritySeed && { authoritySeed }),
    });
    const seeds = this.genesisBallot.candidates(now).map(({ address }) => address);
    this.#join(genesis, seeds, now);
  }

  #receiveResponse(record: Uint8Array, from: Address, now: Instant): void {
    const admitted = this.#requester.receive(record, from);
    if (!admitted) return;
    const { genesis, admission, ring, revocations } = admitted;
    // An initial member that gets the genesis record in a join response still receives its secrets from it.
    const authoritySeed = admission ? undefined : this.#openSecrets(genesis, now)?.authoritySeed;
    this.#context.store.change({
      ...(authoritySeed && { authoritySeed }),
      genesis: genesis.bytes,
      ringKeys: [...ring.keys],
      ringRecords: [...ring.records],
      revocations: [...revocations],
      admissions: admission ? [admission] : [],
    });
    this.#join(genesis, [from], now);
  }

  /**
   * Handles a notice that the cluster that this node was waiting for has merged. The node was never admitted, so it has
   * nothing to stop.
   */
  #onDissolutionNotice(record: Uint8Array, now: Instant): void {
    const { store, dissolutions } = this.#context;
    const notice = openOwnDissolutionNotice(this.#context, undefined, record);
    if (!notice) return;
    dissolutions.learn(notice.clusterId, notice.bytes, { isOwn: true, persistBy: now });
    store.forgetCluster();
  }

  /** Decrypts this initial member's secrets. Returns undefined if its sealing key has changed. */
  #openSecrets(genesis: Genesis, now: Instant): InitialMemberSecrets | undefined {
    const { identity, sealing } = this.#context;
    try {
      return openInitialMemberSecrets(genesis, identity.nodeId, sealing);
    } catch (error) {
      if (!(error instanceof SealError)) throw error;
      diagnose(this.#context, { kind: "secrets-do-not-open" }, now);
      return undefined;
    }
  }

  #join(genesis: Genesis, seeds: readonly Address[], now: Instant): void {
    this.#options.joined(genesis, seeds, now);
    this.#hasJoined = true;
  }
}
