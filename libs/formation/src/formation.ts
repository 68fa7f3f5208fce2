import type { Genesis } from "@cluster-os/admission";
import type { Address } from "@cluster-os/membership";
import type { Instant } from "@cluster-os/std";
import { openBeacon, type ReceivedBeacon } from "./discovery/beacon.ts";
import { BeaconSender } from "./discovery/beacon-sender.ts";
import { ClusterMember } from "./cluster-member.ts";
import { diagnose, type FormationContext } from "./context.ts";
import type { Diagnostic } from "./diagnostic.ts";
import { Diagnostics } from "./diagnostics.ts";
import { DissolutionStore } from "./merge/dissolution-store.ts";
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
import type { OtherCluster } from "./merge/report-exchange.ts";
import { Neighbours } from "./discovery/neighbours.ts";
import type { JoinStage } from "./node-protocol/node-protocol-interface.ts";
import { CloneDetector } from "./discovery/clone-detector.ts";
import { incompatibleVersion } from "./discovery/release.ts";
import { isValidationError } from "./records/validation-error.ts";
import type { Epoch } from "./state.ts";

/**
 * One node's formation protocol, without I/O: beacons, genesis, join requests and bootstrap epochs. Changes
 * to the store must be on disk before the effects of the same step are executed.
 */
export class Formation {
  readonly #context: FormationContext;
  readonly #beacons: BeaconSender;
  readonly #cloneDetector: CloneDetector;
  readonly #joiner: Joiner;
  readonly #startedAt: Instant;
  /** Replaces the joiner once this node is a member. */
  #member: ClusterMember | undefined;
  #effects: FormationEffect[] = [];
  readonly #counters = { heard: 0, foreign: 0, refused: 0 };
  #lastBeaconAt: Instant | undefined;
  #isStarted = false;

  constructor({ now, ...options }: FormationOptions) {
    this.#context = {
      ...options,
      // Records store whole milliseconds.
      wallTime: () => Math.round(options.wallTime()),
      dissolutions: new DissolutionStore(options.store),
      neighbours: new Neighbours(),
      joinKeys: new JoinKeys(options.joinKey, () => this.ledger?.joinKey.current?.key),
      diagnostics: new Diagnostics(),
      emit: (effect) => void this.#effects.push(effect),
    };
    this.#startedAt = now;
    this.#beacons = new BeaconSender(this.#context, now);
    this.#cloneDetector = new CloneDetector(this.#context, this.#beacons.instance, now);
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
        this.#countingRejections(() => this.#receive(input.from, input.bytes, now));
        break;
      case "message":
        this.#countingRejections(() => this.#member?.take(input, now));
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
    return Math.min(this.#beacons.wakeAt, this.#role.wakeAt);
  }

  get ledger(): Ledger | undefined {
    return this.#member?.ledger;
  }

  /** Whether this node was permanently removed from the cluster. It then sends nothing more. */
  get isRevoked(): boolean {
    return this.#member?.isRevoked ?? false;
  }

  /** Whether this node has stopped participating because another host runs with its identity. */
  get hasYielded(): boolean {
    return this.#cloneDetector.hasYielded;
  }

  /** The IDs of the known join keys that admit a node without approval. */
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

  /** Lists the other visible clusters that use the same join key. */
  otherClusters(now: Instant): readonly OtherCluster[] {
    return this.#member?.otherClusters(now) ?? [];
  }

  /** Counts the non-members with the same join key, including this node. */
  candidateCount(now: Instant): number {
    return this.#joiner.genesisBallot.candidates(now).length + 1;
  }

  /** Returns the discovery statistics. */
  discovery(now: Instant): Discovery {
    return {
      beaconsSent: this.#beacons.sent,
      beaconsHeard: this.#counters.heard,
      ...(this.#lastBeaconAt !== undefined && { silentForMs: now - this.#lastBeaconAt }),
      unheardBy: this.#context.neighbours.unreachedCount(now),
    };
  }

  /** Returns the counters since the process started. */
  counters(): FormationCounters {
    return { ...this.#counters, sent: this.#beacons.sent };
  }

  diagnostics(now: Instant): readonly Diagnostic[] {
    const isSearching = !this.#member && this.stage === "searching";
    return this.#context.diagnostics
      .list(now)
      .filter(({ kind }) => isSearching || kind !== "no-eligible-server");
  }

  /** The component for this node's current state. */
  get #role(): Joiner | ClusterMember {
    return this.#member ?? this.#joiner;
  }

  #drive(now: Instant): void {
    if (this.isRevoked) return this.#member?.announce(now);
    if (this.hasYielded) return this.#beacons.driveYielded(now);
    this.#role.drive(now);
    this.#member?.announce(now);
    this.#beacons.drive(now, this.ledger);
  }

  #receive(from: Address, datagram: Uint8Array, now: Instant): void {
    const record = unframe(datagram);
    if (!record || (this.hasYielded && recordName(record) !== "beacon")) return;
    switch (recordName(record)) {
      case "beacon":
        return this.#onBeacon(openBeacon(record, this.#context.joinKeys), from, now);
      case "ballot":
        return this.#joiner.genesisBallot.receive(record, from, now);
      default:
        return this.#role.receive(record, from, now);
    }
  }

  #onBeacon(beacon: ReceivedBeacon, from: Address, now: Instant): void {
    const { identity, neighbours, joinKeys } = this.#context;
    if (beacon.nodeId === identity.nodeId) return this.#cloneDetector.onBeacon(beacon, from, now);
    if (this.hasYielded) return;
    this.#counters.heard += 1;
    this.#lastBeaconAt = now;
    if (joinKeys.isForeignTag(beacon.tag)) {
      this.#counters.foreign += 1;
      return diagnose(this.#context, { kind: "foreign-tag", nodeId: beacon.nodeId }, now);
    }
    // Ignore a copied tag without a valid MAC. A node without a join key cannot check it.
    if (beacon.keyRelation === "other-key" && joinKeys.newest.isPresent) return;
    const result = neighbours.onBeacon(beacon, from, now);
    if (result === "stale") return;
    if (result === "duplicate-identity")
      return diagnose(this.#context, { kind: result, nodeId: beacon.nodeId, address: from }, now);
    this.#checkRelease(beacon, now);
    this.#role.onBeacon(beacon, from, now);
  }

  #checkRelease({ nodeId, keyRelation, release }: ReceivedBeacon, now: Instant): void {
    const version = incompatibleVersion(release);
    if (version !== undefined && (keyRelation === "same-key" || this.ledger?.roster.isAdmitted(nodeId)))
      diagnose(this.#context, { kind: "incompatible-version", nodeId, version }, now);
  }

  #becomeMember(genesis: Genesis, seeds: readonly Address[], now: Instant): void {
    const { store, dissolutions, identity, emit } = this.#context;
    const ledger = new Ledger(genesis, store, dissolutions);
    // Emit this before the member's components emit anything. A node that was revoked or whose cluster has merged keeps its ledger
    // but does not participate.
    const isOut = ledger.hasMerged || ledger.roster.isRevoked(identity.nodeId);
    if (!isOut) emit({ kind: "admitted", genesis, seeds });
    const { genesisBallot } = this.#joiner;
    this.#member = new ClusterMember(this.#context, ledger, { beacons: this.#beacons, genesisBallot, now });
  }

  /** Runs a handler of untrusted bytes. Validation errors are counted. Any other error is a bug and is rethrown. */
  #countingRejections(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!isValidationError(error)) throw error;
      this.#counters.refused += 1;
    }
  }
}
