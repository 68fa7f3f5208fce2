import {
  comparePositions,
  encodeManifest,
  hashOf,
  newest,
  positionOf,
  showPosition,
  type Manifest,
  type Position,
  type ReplicaId,
  type ReplicaReport,
} from "@cluster-os/replication";

interface Snapshot {
  readonly manifest: Manifest;
  readonly digest: string;
  /** The directory's files. */
  readonly content: ReadonlyMap<string, string>;
  /** The parent snapshot, or undefined for a snapshot that started from scratch. */
  readonly before: Snapshot | undefined;
  /** Whether it was ever durable on a disk. If not, it may be lost and its position reused. */
  isPublished: boolean;
}

/** A global observer that records every snapshot and checks the invariants. */
export class Ledger {
  readonly #snapshot = new Map<string, Snapshot>();
  /** The newest acknowledged snapshot. */
  #acknowledged: Snapshot | undefined;
  /** The newest acknowledged snapshot of each epoch. */
  readonly #acknowledgedIn = new Map<number, Snapshot>();
  readonly #promised = new Map<ReplicaId, number>();
  violation: string | undefined;
  acknowledgements = 0;
  takeovers = 0;

  get hasAcknowledged(): boolean {
    return this.#acknowledged !== undefined;
  }

  /** Records a snapshot that a leader has created, and returns whether it is new. */
  recordSnapshot(
    manifest: Manifest,
    content: ReadonlyMap<string, string>,
    before: Position | undefined,
  ): boolean {
    const name = showPosition(manifest);
    const digest = hashOf(encodeManifest(manifest));
    const known = this.#snapshot.get(name);
    const isSame = known?.digest === digest;
    if (known?.isPublished && !isSame) this.reportViolation(`two snapshots are called ${name}`);
    if (known && (isSame || known.isPublished)) return false;
    const parent = before && this.#snapshot.get(showPosition(before));
    if (!parent && this.#acknowledged)
      this.reportViolation(`${name} has no parent although a snapshot was acknowledged`);
    this.#snapshot.set(name, {
      manifest,
      digest,
      content: new Map(content),
      before: parent,
      isPublished: false,
    });
    return true;
  }

  publish(manifest: Manifest): void {
    const snapshot = this.#snapshot.get(showPosition(manifest));
    if (snapshot?.digest === hashOf(encodeManifest(manifest))) snapshot.isPublished = true;
  }

  acknowledge(position: Position): void {
    const snapshot = this.#snapshot.get(showPosition(position));
    if (!snapshot)
      return this.reportViolation(`${showPosition(position)} is acknowledged but was never created`);
    const last = this.#acknowledged;
    this.acknowledgements += 1;
    if (last && !descends(snapshot, last) && !descends(last, snapshot)) {
      return this.reportViolation(
        `${showPosition(position)} is acknowledged beside ${showPosition(last.manifest)}`,
      );
    }
    if (!last || descends(snapshot, last)) this.#acknowledged = snapshot;
    const ofEpoch = this.#acknowledgedIn.get(position.epoch);
    if (!ofEpoch || descends(snapshot, ofEpoch)) this.#acknowledgedIn.set(position.epoch, snapshot);
  }

  /**
   * Checks a snapshot that a node has restored in order to lead in `epoch`, which is undefined if the node is
   * already deposed.
   */
  restored(manifest: Manifest, content: ReadonlyMap<string, string>, epoch: number | undefined): void {
    this.takeovers += 1;
    const snapshot = this.#snapshot.get(showPosition(manifest));
    if (!snapshot) return this.reportViolation(`${showPosition(manifest)} is restored but was never created`);
    if (!sameContent(snapshot.content, content)) {
      this.reportViolation(`the directory restored from ${showPosition(manifest)} has different content`);
    }
    // A paused candidate may still be restoring when a later epoch has progressed. No replica will follow it,
    // so only earlier epochs count.
    const before = [...this.#acknowledgedIn.keys()].filter((one) => one < (epoch ?? 0));
    const last = this.#acknowledgedIn.get(Math.max(...before));
    if (last) this.#expect(snapshot, last, "a leader resumes from");
  }

  /** Checks the state that a node reads from its disk after a restart. */
  found(replica: ReplicaId, promised: number, snapshots: readonly Manifest[]): void {
    this.promises(replica, promised);
    for (const manifest of snapshots) {
      this.publish(manifest);
      const known = this.#snapshot.get(showPosition(manifest));
      if (known?.digest !== hashOf(encodeManifest(manifest))) {
        this.reportViolation(`${replica} stores ${showPosition(manifest)}, whose manifest was never created`);
      }
    }
  }

  /** Checks that the epoch that a node has promised never decreases. */
  promises(replica: ReplicaId, epoch: number): void {
    const before = this.#promised.get(replica) ?? 0;
    if (epoch < before) this.reportViolation(`${replica} goes back from epoch ${before} to ${epoch}`);
    this.#promised.set(replica, Math.max(before, epoch));
  }

  /** Checks the choice that a nominator would make from these reports. */
  nominates(reports: readonly ReplicaReport[], replicas: readonly ReplicaId[]): void {
    const choice = newest(reports, replicas);
    if (choice.kind === "waiting") return;
    if (choice.kind === "empty") {
      if (this.#acknowledged)
        this.reportViolation("all replicas are reported empty although a snapshot was acknowledged");
      return;
    }
    const snapshot = this.#snapshot.get(showPosition(choice.position));
    if (snapshot && this.#acknowledged)
      this.#expect(snapshot, this.#acknowledged, "the newest snapshot is reported as");
  }

  contentOf(position: Position): ReadonlyMap<string, string> | undefined {
    return this.#snapshot.get(showPosition(position))?.content;
  }

  /** Records a violation. Only the first one is kept. */
  reportViolation(what: string): void {
    this.violation ??= what;
  }

  #expect(snapshot: Snapshot, last: Snapshot, what: string): void {
    if (descends(snapshot, last)) return;
    const names = [snapshot, last].map(({ manifest }) => showPosition(positionOf(manifest)));
    this.reportViolation(`${what} ${names[0]}, and ${names[1]}, which was acknowledged, is lost`);
  }
}

/** Whether `snapshot` is `ancestor` or descends from it. */
function descends(snapshot: Snapshot, ancestor: Snapshot): boolean {
  for (let at: Snapshot | undefined = snapshot; at; at = at.before) {
    if (at === ancestor) return true;
    if (comparePositions(at.manifest, ancestor.manifest) < 0) return false;
  }
  return false;
}

export function sameContent(left: ReadonlyMap<string, string>, right: ReadonlyMap<string, string>): boolean {
  return left.size === right.size && [...left].every(([path, text]) => right.get(path) === text);
}
