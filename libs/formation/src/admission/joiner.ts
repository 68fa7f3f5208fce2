import { SealError } from "@cluster-os/identity";
import { openFounderSecrets, openGenesis, type FounderSecrets, type Genesis } from "@cluster-os/admission";
import type { Address } from "@cluster-os/membership";
import { equalBytes, type Instant } from "@cluster-os/std";
import { Applicant } from "./applicant.ts";
import type { HeardBeacon } from "../discovery/beacon.ts";
import type { BeaconSender } from "../discovery/beacon-sender.ts";
import { diagnose, type FormationContext } from "../context.ts";
import { openOwnFarewell } from "../merge/farewell.ts";
import { recordName } from "../records/frame.ts";
import { GenesisBallot } from "../paxos/genesis.ts";
import type { JoinStage } from "../node-protocol/node-protocol-interface.ts";

export interface JoinerOptions {
  readonly beacons: BeaconSender;
  readonly now: Instant;
  /** This machine is a member of this cluster, whose other members were heard at `seeds`. */
  readonly joined: (genesis: Genesis, seeds: readonly Address[], now: Instant) => void;
}

/** What a machine without a cluster does to become a member of one: founds it with others, or applies to it. */
export class Joiner {
  /** Members tell by it what was decided. */
  readonly genesisBallot: GenesisBallot;
  readonly #context: FormationContext;
  readonly #options: JoinerOptions;
  readonly #applicant: Applicant;
  #hasJoined = false;

  constructor(context: FormationContext, options: JoinerOptions) {
    this.#context = context;
    this.#options = options;
    this.genesisBallot = new GenesisBallot(context, options.now, (record, at) =>
      this.#learnGenesis(record, at),
    );
    this.#applicant = new Applicant(context);
  }

  get wakeAt(): Instant {
    return Math.min(this.genesisBallot.wakeAt, this.#applicant.wakeAt);
  }

  get stage(): JoinStage {
    if (this.#applicant.isApplying) return this.#context.joinKey.isPresent ? "applying" : "pending";
    return this.genesisBallot.isUnderWay ? "founding" : "searching";
  }

  /** A member again after a restart, if it was one. */
  resume(now: Instant): void {
    const { genesis, ringKeys } = this.#context.store.state;
    if (genesis && ringKeys.length > 0) this.#join(openGenesis(genesis), [], now);
  }

  drive(now: Instant): void {
    this.genesisBallot.drive(now);
    if (!this.#hasJoined) this.#applicant.drive(now);
  }

  /** A record from the network. Throws errors that name what is not genuine. */
  receive(record: Uint8Array, from: Address, now: Instant): void {
    switch (recordName(record)) {
      case "answer":
        return this.#receiveAnswer(record, from, now);
      case "farewell":
        return this.#receiveFarewell(record, now);
      default:
        return;
    }
  }

  /** Somebody else's beacon. */
  hear(beacon: HeardBeacon, from: Address, now: Instant): void {
    const { beacons } = this.#options;
    if (!this.#context.joinKey.isPresent) diagnose(this.#context, { kind: "no-join-key" }, now);
    if (beacon.isDirect && beacons.mayAnswer(beacon, 0, now)) beacons.answer(from, beacon.tag);
  }

  /** A decided genesis record: this machine's own ballot's, or by a holder of the join key. */
  #learnGenesis(bytes: Uint8Array, now: Instant): void {
    const { store, identity, dissolutions } = this.#context;
    const genesis = openGenesis(bytes);
    // Who has not heard yet that it dissolved still tells its founders of it.
    if (dissolutions.of(genesis.clusterId)) return;
    if (store.state.genesis && !equalBytes(store.state.genesis, bytes)) {
      return diagnose(this.#context, { kind: "other-cluster", clusterId: genesis.clusterId }, now);
    }
    if (this.#hasJoined) return;
    // Known from here on, founder or not: this machine founds no other cluster.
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

  #receiveAnswer(record: Uint8Array, from: Address, now: Instant): void {
    const admitted = this.#applicant.receive(record, from);
    if (!admitted) return;
    const { genesis, admission, ring, revocations } = admitted;
    // A founder that learns of genesis by an answer is handed its part of the genesis record all the same.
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

  /** The cluster that this machine waited for is no more. It was never admitted there, and has nothing to end. */
  #receiveFarewell(record: Uint8Array, now: Instant): void {
    const { store, dissolutions } = this.#context;
    const farewell = openOwnFarewell(this.#context, undefined, record);
    if (!farewell) return;
    dissolutions.learn(farewell.clusterId, farewell.bytes, { isOwn: true, persistBy: now });
    store.forgetCluster();
  }

  /** This founder's part of the genesis record; undefined when its sealing key is another than it was. */
  #openSecrets(genesis: Genesis, now: Instant): FounderSecrets | undefined {
    const { identity, sealing } = this.#context;
    try {
      return openFounderSecrets(genesis, identity.nodeId, sealing);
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
