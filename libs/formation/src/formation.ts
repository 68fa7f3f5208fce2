import type { Genesis } from "@cluster-os/admission";
import type { Address } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import { openBeacon, type HeardBeacon } from "./discovery/beacon.ts";
import { BeaconSender } from "./discovery/beacon-sender.ts";
import { ClusterMember } from "./cluster-member.ts";
import { diagnose, type FormationContext } from "./context.ts";
import type { Diagnostic } from "./diagnostic.ts";
import { Diagnostics } from "./diagnostics.ts";
import { DissolutionBook } from "./merge/dissolution-book.ts";
import type { FormationEffect } from "./effect.ts";
import type {
  Discovery,
  FormationCounters,
  FormationInput,
  FormationOptions,
} from "./formation-interface.ts";
import { recordName, unframe } from "./records/frame.ts";
import { Joiner } from "./admission/joiner.ts";
import { JoinKeys } from "./admission/join-keys.ts";
import { Ledger } from "./records/ledger.ts";
import type { OtherCluster } from "./merge/meetings.ts";
import { Neighbours } from "./discovery/neighbours.ts";
import type { JoinStage } from "./node-protocol/node-protocol-interface.ts";
import { OwnCopy } from "./discovery/own-copy.ts";
import { incompatibleVersion } from "./discovery/release.ts";
import { isRefusal } from "./records/refusal.ts";
import type { Epoch } from "./state.ts";

/**
 * What one machine does to become, and as, a member of a cluster, without I/O: beacons, genesis, applications, epochs.
 * What is changed in the store must be on disk before the effects of the same step are carried out.
 */
export class Formation {
  readonly #context: FormationContext;
  readonly #beacons: BeaconSender;
  readonly #ownCopy: OwnCopy;
  readonly #joiner: Joiner;
  readonly #startedAt: Instant;
  /** Acts in the joiner's place once this machine is a member. */
  #member: ClusterMember | undefined;
  #effects: FormationEffect[] = [];
  readonly #counters = { heard: 0, foreign: 0, refused: 0 };
  #lastHeardAt: Instant | undefined;
  #isStarted = false;

  constructor({ now, ...options }: FormationOptions) {
    this.#context = {
      ...options,
      // Records hold whole milliseconds.
      wallTime: () => Math.round(options.wallTime()),
      dissolutions: new DissolutionBook(options.store),
      neighbours: new Neighbours(),
      joinKeys: new JoinKeys(options.joinKey, () => this.ledger?.joinKey.inForce?.key),
      diagnostics: new Diagnostics(),
      emit: (effect) => void this.#effects.push(effect),
    };
    this.#startedAt = now;
    this.#beacons = new BeaconSender(this.#context, now);
    this.#ownCopy = new OwnCopy(this.#context, this.#beacons.instance, now);
    this.#joiner = new Joiner(this.#context, {
      beacons: this.#beacons,
      now,
      joined: (genesis, seeds, at) => this.#becomeMember(genesis, seeds, at),
    });
  }

  step(input: FormationInput, now: Instant): readonly FormationEffect[] {
    this.#effects = [];
    if (!this.#isStarted) {
      this.#isStarted = true;
      this.#joiner.resume(now);
    }
    switch (input.kind) {
      case "wake":
        break;
      case "datagram":
        this.#doubting(() => this.#receive(input.from, input.bytes, now));
        break;
      case "message":
        this.#doubting(() => this.#member?.take(input, now));
        break;
      default:
        this.#member?.take(input, now);
    }
    this.#drive(now);
    return this.#effects;
  }

  get wakeAt(): Instant {
    if (!this.#isStarted) return this.#startedAt;
    if (this.isRevoked) return Infinity;
    if (this.hasYielded) return this.#beacons.wakeAt;
    return Math.min(this.#beacons.wakeAt, this.#part.wakeAt);
  }

  get ledger(): Ledger | undefined {
    return this.#member?.ledger;
  }

  /** Whether this machine was a member and never will be again: it says nothing more to anybody. */
  get isRevoked(): boolean {
    return this.#member?.isRevoked ?? false;
  }

  /** Whether another machine runs with this identity and this one gave way: it takes no part in anything any more. */
  get hasYielded(): boolean {
    return this.#ownCopy.hasYielded;
  }

  /** IDs of the join keys by which a machine is admitted unattended, as far as this one knows. */
  get joinKeyIds(): readonly string[] {
    const ids = this.#context.joinKeys.all.map(({ id }) => id);
    return ids.filter((id) => !this.ledger?.isRetired(id));
  }

  get epoch(): Epoch | undefined {
    return this.#member?.epoch;
  }

  get stage(): JoinStage {
    return this.#joiner.stage;
  }

  /** Other clusters under the same join key that are heard. */
  otherClusters(now: Instant): readonly OtherCluster[] {
    return this.#member?.otherClusters(now) ?? [];
  }

  /** Unformed machines with the same join key, this one included. */
  candidateCount(now: Instant): number {
    return this.#joiner.genesisBallot.candidates(now).length + 1;
  }

  /** How this machine looks for others, and what came of it. */
  discovery(now: Instant): Discovery {
    return {
      beaconsSent: this.#beacons.sent,
      beaconsHeard: this.#counters.heard,
      ...(this.#lastHeardAt !== undefined && { silentForMs: now - this.#lastHeardAt }),
      unheardBy: this.#context.neighbours.deafCount(now),
    };
  }

  /** Counts since the start, by name. */
  counters(): FormationCounters {
    return { ...this.#counters, sent: this.#beacons.sent };
  }

  diagnostics(now: Instant): readonly Diagnostic[] {
    const isSearching = !this.#member && this.stage === "searching";
    return this.#context.diagnostics
      .list(now)
      .filter(({ kind }) => isSearching || kind !== "no-eligible-server");
  }

  /** What this machine is at this moment, and acts as. */
  get #part(): Joiner | ClusterMember {
    return this.#member ?? this.#joiner;
  }

  #drive(now: Instant): void {
    if (this.isRevoked) return this.#member?.announce(now);
    if (this.hasYielded) return this.#beacons.driveSeldom(now);
    this.#part.drive(now);
    this.#member?.announce(now);
    this.#beacons.drive(now, this.ledger);
  }

  #receive(from: Address, datagram: Uint8Array, now: Instant): void {
    const record = unframe(datagram);
    if (!record || (this.hasYielded && recordName(record) !== "beacon")) return;
    switch (recordName(record)) {
      case "beacon":
        return this.#hear(openBeacon(record, this.#context.joinKeys), from, now);
      case "ballot":
        return this.#joiner.genesisBallot.receive(record, from, now);
      default:
        return this.#part.receive(record, from, now);
    }
  }

  #hear(beacon: HeardBeacon, from: Address, now: Instant): void {
    const { identity, neighbours, joinKeys } = this.#context;
    if (beacon.nodeId === identity.nodeId) return this.#ownCopy.hear(beacon, from, now);
    if (this.hasYielded) return;
    this.#counters.heard += 1;
    this.#lastHeardAt = now;
    if (joinKeys.isForeignTag(beacon.tag)) {
      this.#counters.foreign += 1;
      return diagnose(this.#context, { kind: "foreign-tag", nodeId: beacon.nodeId }, now);
    }
    // A copied tag without the key behind it, or one that this machine has no key to judge.
    if (beacon.standing === "other-key" && joinKeys.newest.isPresent) return;
    const hearing = neighbours.hear(beacon, from, now);
    if (hearing === "stale") return;
    if (hearing === "duplicate-identity")
      return diagnose(this.#context, { kind: hearing, nodeId: beacon.nodeId, address: from }, now);
    this.#checkRelease(beacon, now);
    this.#part.hear(beacon, from, now);
  }

  #checkRelease({ nodeId, standing, release }: HeardBeacon, now: Instant): void {
    const version = incompatibleVersion(release);
    if (version !== undefined && (standing === "same-key" || this.ledger?.roster.isAdmitted(nodeId)))
      diagnose(this.#context, { kind: "incompatible-version", nodeId, version }, now);
  }

  #becomeMember(genesis: Genesis, seeds: readonly Address[], now: Instant): void {
    const { store, dissolutions, identity, emit } = this.#context;
    const ledger = new Ledger(genesis, store, dissolutions);
    // Before what its parts say on their first step. Who is out knows whose it was, and takes no part.
    const isOut = ledger.isDissolved || ledger.roster.isRevoked(identity.nodeId);
    if (!isOut) emit({ kind: "admitted", genesis, seeds });
    const { genesisBallot } = this.#joiner;
    this.#member = new ClusterMember(this.#context, ledger, { beacons: this.#beacons, genesisBallot, now });
  }

  /** Runs what acts on bytes from outside. What they fail by is named; anything else is a defect and goes on up. */
  #doubting(act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#counters.refused += 1;
    }
  }
}
