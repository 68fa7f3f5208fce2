import {
  decodeMessage,
  encodeMessage,
  MANIFESTS_DIRECTORY,
  newest,
  type ReplicaId,
  type ReplicaReport,
  type ReplicationEffect,
} from "@cluster-os/replication";
import { randomInteger, seededRng, shuffled, type Instant, type Rng } from "@cluster-os/std";
import { EventQueue } from "../event-queue.ts";
import { SimulatedNetwork } from "../network.ts";
import { Ledger, sameContent } from "./ledger.ts";
import { NAME, ReplicaNode, type ReplicationVariation, type ReplicaEnvironment } from "./node.ts";

const SECOND = 1_000;
/** The nominator's polling period, and the time that it gives a nominee to become the leader. */
const POLL_MS = 500;
const NOMINATION_TIMEOUT_MS = 3 * SECOND;

/** The replicas of a directory, the nominator, the service that writes to the directory, and the faults. */
export class ReplicationWorld {
  readonly ledger = new Ledger();
  readonly trace: string[] = [];
  readonly nodes: readonly ReplicaNode[];
  /** The desired replica set. */
  desiredSet: readonly ReplicaId[];
  /** The initial replica set, which is the only one that the nominator knows. */
  readonly #initialMembers: readonly ReplicaId[];
  now: Instant = 0;
  /** Faults and writes have stopped. */
  isRecovering = false;
  /** The maximum duration of a disk operation. */
  slowDiskMs = 5;
  readonly rng: Rng;
  readonly network: SimulatedNetwork;
  readonly #events = new EventQueue();
  #epoch = 0;
  #leader: ReplicaNode | undefined;
  #nominatedAt: Instant = -Infinity;
  #writes = 0;
  /** At most one node per run is destroyed or corrupted, because three replicas tolerate no more. */
  #hasDamaged = false;

  constructor(seed: number, variation: ReplicationVariation) {
    this.rng = seededRng(seed);
    this.network = new SimulatedNetwork(this.rng, {
      loss: this.rng.fraction() * 0.2,
      duplication: 0.05,
      delayMs: [0.2, 1 + this.rng.fraction() * 40],
    });
    const environment: ReplicaEnvironment = {
      rng: this.rng,
      ledger: this.ledger,
      variation,
      // With a short pace, the leader can get far ahead of the other replicas.
      config: { paceMs: this.#chance(2) ? 50 : SECOND },
      now: () => this.now,
      at: (when, action) => this.#events.put(when, action),
      send: (from, effect) => this.#send(from, effect),
      diskMs: () => 0.2 + this.rng.fraction() * this.slowDiskMs,
      note: (node, what) => this.note(`${node.id} ${what}`),
    };
    const count = 3 + randomInteger(this.rng, 4);
    this.nodes = Array.from({ length: count }, (_, at) => new ReplicaNode(`n${at}`, environment));
    this.desiredSet = this.nodes.slice(0, count >= 5 && this.#chance(2) ? 5 : 3).map(({ id }) => id);
    this.#initialMembers = this.desiredSet;
    for (const node of this.nodes) node.start();
    this.#every(POLL_MS, () => this.#nominate());
    this.#every(60, () => this.#work());
    this.#every(200, () => this.#checkNomination());
  }

  runUntil(end: Instant): void {
    while (this.#events.nextAt <= end && this.ledger.violation === undefined) {
      const event = this.#events.take();
      if (!event) return;
      this.now = event.at;
      event.action();
    }
    this.now = Math.max(this.now, end);
  }

  note(what: string): void {
    this.trace.push(`${(this.now / SECOND).toFixed(3)} s ${what}`);
  }

  /** Injects one random fault. */
  injectFault(): void {
    const node = this.nodes[randomInteger(this.rng, this.nodes.length)] as ReplicaNode;
    if (node.isDestroyed) return;
    switch (randomInteger(this.rng, 11)) {
      case 0:
      case 1:
        return this.#stop(node, false);
      case 2:
      case 3:
        return this.#stop(node, true);
      case 4:
        return this.#stop(this.#leader ?? node, true);
      case 5:
        return this.#cutOff(this.#chance(2) ? node : (this.#leader ?? node));
      case 6:
        this.note(`${node.id} hangs`);
        node.frozenUntil = this.now + 200 + randomInteger(this.rng, 6 * SECOND);
        return;
      case 7:
        this.note(`the disk of ${node.id} is full`);
        node.disk.isFull = true;
        return this.#in(randomInteger(this.rng, 4 * SECOND), () => (node.disk.isFull = false));
      case 8:
        this.slowDiskMs = this.#chance(2) ? 5 : 400;
        return;
      case 9:
        return this.#hasDamaged ? undefined : this.#damage(node);
      case 10:
        return this.#changeDesiredSet();
    }
  }

  /** Ends the faults, and replaces permanently failed nodes in the desired set. */
  endFaults(): void {
    this.isRecovering = true;
    this.slowDiskMs = 5;
    this.network.conditions = { ...this.network.conditions, loss: 0.01 };
    this.desiredSet = this.desiredSet.map((id) => (this.#find(id).isDestroyed ? (this.#spare() ?? id) : id));
    this.note(`faults end; the desired set is ${this.desiredSet.join(" ")}`);
  }

  /** Checks the invariants that must hold after the recovery period. */
  checkEnd(): void {
    const leader = this.#leader;
    const status = leader?.core?.status();
    if (!leader || status?.role.kind !== "leader") return this.ledger.reportViolation("no leader at the end");
    const { position, replicas = [] } = status.report;
    const content = position && this.ledger.contentOf(position);
    if (!content || !sameContent(content, leader.directory)) {
      this.ledger.reportViolation("at the end the newest snapshot differs from the leader's directory");
    }
    const destroyed = this.nodes.filter(({ isDestroyed }) => isDestroyed).map(({ id }) => id);
    const desired = [...this.desiredSet].sort().join(" ");
    const isReached =
      [...replicas].sort().join(" ") === desired || destroyed.some((id) => this.desiredSet.includes(id));
    if (!isReached && this.desiredSet.includes(leader.id)) {
      this.ledger.reportViolation(
        `at the end the set is ${replicas.join(" ")}, but the desired set is ${desired}`,
      );
    }
    for (const id of replicas) {
      const report = this.#find(id).core?.report();
      if (destroyed.includes(id) || !report) continue;
      const isSame =
        report.position?.epoch === position?.epoch && report.position?.sequence === position?.sequence;
      if (!isSame) this.ledger.reportViolation(`at the end ${id} is not at the position of the leader`);
    }
  }

  #send(from: ReplicaId, { to, message }: Extract<ReplicationEffect, { kind: "send" }>): void {
    const bytes = encodeMessage(NAME, message);
    const receiver = this.nodes.find(({ id }) => id === to);
    if (!receiver) return;
    this.network.transmit(indexOf(from), indexOf(to), { bytes }, (delayMs) =>
      this.#in(delayMs, () =>
        receiver.deliver({ kind: "message", from, message: decodeMessage(bytes).message }),
      ),
    );
  }

  /**
   * Nominates a leader as an operator would. Usually it picks a node that reports the newest snapshot, but
   * sometimes any node, as if its information were stale.
   */
  #nominate(): void {
    const leader = this.#leader;
    const isHealthy =
      leader?.isServing &&
      this.now >= leader.frozenUntil &&
      this.ledger.violation === undefined &&
      this.#isReachable(leader);
    if (isHealthy) {
      if (leader.core) leader.deliver({ kind: "wish-replicas", replicas: this.desiredSet });
      if (this.isRecovering || !this.#chance(60)) return;
    }
    if (this.now < this.#nominatedAt + NOMINATION_TIMEOUT_MS && !this.#chance(10)) return;
    const again = leader?.core && !leader.isServing && this.#chance(2);
    const candidate = again ? leader : this.#candidate();
    if (!candidate) return;
    if (!again) this.#epoch += 1;
    this.#leader = candidate;
    this.#nominatedAt = this.now;
    this.note(`${candidate.id} is nominated for epoch ${this.#epoch}`);
    const nomination = {
      epoch: this.#epoch,
      replicas: this.#initialMembers,
      mayFound: !this.ledger.hasAcknowledged,
    };
    candidate.isServing = false;
    candidate.deliver({ kind: "lead", nomination });
  }

  #candidate(): ReplicaNode | undefined {
    const reports = this.#reports();
    const choice = newest(reports, this.#initialMembers);
    const ids =
      choice.kind === "newest" && !this.#chance(4) ? choice.holders : reports.map(({ replica }) => replica);
    const id = shuffled(this.rng, ids).find((one) => this.#isMember(one));
    return id === undefined ? undefined : this.#find(id);
  }

  /** During recovery, the nominee must be able to lead, so it must belong to the newest replica set. */
  #isMember(id: ReplicaId): boolean {
    const choice = newest(this.#reports(), this.#initialMembers);
    return !this.isRecovering || choice.kind !== "newest" || choice.replicas.includes(id);
  }

  #reports(): readonly ReplicaReport[] {
    return this.nodes.flatMap(({ core }) => (core ? [core.report()] : []));
  }

  /** Checks what an operator would conclude from a random subset of the current reports. */
  #checkNomination(): void {
    const some = this.#reports().filter(() => !this.#chance(3));
    this.ledger.nominates(some, this.#initialMembers);
  }

  /** Models the service, which writes a job's file before the state that refers to it. */
  #work(): void {
    if (this.isRecovering) return;
    for (const node of this.nodes) {
      if (!node.isServing || this.now < node.frozenUntil || !this.#chance(2)) continue;
      this.#writes += 1;
      node.write(`job.${this.#writes % 7}`, `script ${this.#writes}`);
      node.write("job_state", `up to ${this.#writes} by ${node.id}`);
    }
  }

  #stop(node: ReplicaNode, withPower: boolean): void {
    if (!node.core || node.isDestroyed) return;
    this.note(`${node.id} ${withPower ? "loses power" : "is killed"}`);
    node.stop(withPower);
    this.#in(50 + randomInteger(this.rng, 4 * SECOND), () => {
      if (!node.isDestroyed && !node.core) node.start();
    });
  }

  #cutOff(node: ReplicaNode): void {
    const others = this.nodes.filter((other) => other !== node && !this.#chance(4));
    const isOneWay = this.#chance(4);
    this.note(`${node.id} is cut off from ${others.map(({ id }) => id).join(" ")}`);
    const own = indexOf(node.id);
    const each = (action: "cut" | "restore"): void => {
      for (const { id } of others) {
        this.network[action](own, indexOf(id));
        if (!isOneWay) this.network[action](indexOf(id), own);
      }
    };
    each("cut");
    this.#in(500 + randomInteger(this.rng, 8 * SECOND), () => each("restore"));
  }

  #isReachable(node: ReplicaNode): boolean {
    return this.nodes.some(
      ({ id, core }) => id !== node.id && core && !this.network.isCut(indexOf(node.id), indexOf(id)),
    );
  }

  /** Destroys a node permanently, or corrupts a file on its disk. */
  #damage(node: ReplicaNode): void {
    this.#hasDamaged = true;
    if (this.#chance(2) && this.#spare() !== undefined) {
      this.note(`${node.id} is destroyed`);
      node.stop(true);
      node.isDestroyed = true;
      this.desiredSet = this.desiredSet.map((id) => (id === node.id ? (this.#spare() ?? id) : id));
      return;
    }
    const report = node.core?.report();
    const paths = [
      ...node.disk.list("blocks"),
      ...node.disk.list(MANIFESTS_DIRECTORY).slice(-1),
      ...node.disk.list(MANIFESTS_DIRECTORY).slice(-1),
    ];
    const path = paths[randomInteger(this.rng, Math.max(1, paths.length))];
    if (path === undefined || !report) return;
    this.note(`${node.id} has a damaged ${path}`);
    node.disk.corrupt(path);
    this.#stop(node, this.#chance(2));
  }

  #changeDesiredSet(): void {
    const available = this.nodes.filter(({ isDestroyed }) => !isDestroyed).map(({ id }) => id);
    const size = Math.min(available.length, this.#chance(2) ? 3 : 5);
    if (size < 3) return;
    this.desiredSet = shuffled(this.rng, available).slice(0, size);
    this.note(`the desired set is ${this.desiredSet.join(" ")}`);
  }

  #spare(): ReplicaId | undefined {
    return this.nodes.find(({ id, isDestroyed }) => !isDestroyed && !this.desiredSet.includes(id))?.id;
  }

  #find(id: ReplicaId): ReplicaNode {
    return this.nodes[indexOf(id)] as ReplicaNode;
  }

  #every(ms: number, action: () => void): void {
    this.#in(ms, () => {
      action();
      this.#every(ms, action);
    });
  }

  #in(ms: number, action: () => void): void {
    this.#events.put(this.now + ms, action);
  }

  #chance(oneIn: number): boolean {
    return randomInteger(this.rng, oneIn) === 0;
  }
}

function indexOf(id: ReplicaId): number {
  return Number(id.slice(1));
}
