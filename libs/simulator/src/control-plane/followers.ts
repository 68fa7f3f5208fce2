import { randomInteger } from "@cluster-os/std";
import type { Journal } from "./journal.ts";
import type { ModelNode, ModelRules } from "./model.ts";
import type { World } from "./world.ts";

const SECOND = 1_000;
/** How long a node may hold the lock on etcd membership changes. */
const LOCK_MS = 180_000;
/** One in this many joins fails after the learner's promotion. */
const LATE_FAILURES = 4;

/**
 * Moves nodes toward their assigned roles. Each step takes seconds, and the node may fail after any of them.
 */
export class Followers {
  readonly #world: World;
  readonly #rules: ModelRules;
  readonly #journal: Journal;
  #lock: { readonly holder: ModelNode; readonly until: number } | undefined;

  constructor(world: World, rules: ModelRules, journal: Journal) {
    this.#world = world;
    this.#rules = rules;
    this.#journal = journal;
  }

  follow(one: ModelNode): void {
    const shouldBeServer = one.servers.includes(one.nodeId);
    if (one.joining !== "no") return this.#continueJoin(one);
    const helper = this.#helper(one);
    if (!helper || (one.role === "server") === shouldBeServer) return;
    if (shouldBeServer) this.#requestJoin(one, helper);
    else this.#stepDown(one, helper);
  }

  /** Returns another usable server that has the same roles epoch. */
  #helper(one: ModelNode): ModelNode | undefined {
    return this.#world.nodes.find((other) => other.epoch === one.epoch && this.#helps(one, other));
  }

  /** Whether `other` is a reachable server whose etcd member is a voter and has a quorum. */
  #helps(one: ModelNode, other: ModelNode): boolean {
    const world = this.#world;
    return (
      other !== one &&
      other.role === "server" &&
      world.reaches(one, other) &&
      world.etcd.voters.includes(other.nodeId) &&
      world.reachesMajority(other)
    );
  }

  #requestJoin(one: ModelNode, helper: ModelNode): void {
    const { etcd, now, rng } = this.#world;
    if (!this.#takeLock(one)) return;
    const unhealthy = etcd.voters.filter(
      (nodeId) => nodeId !== one.nodeId && !this.#world.responds(helper, nodeId),
    );
    if (this.#rules.joinIsChecked && unhealthy.some((nodeId) => one.servers.includes(nodeId))) return;
    for (const nodeId of unhealthy) {
      if (!one.servers.includes(nodeId))
        this.#journal.change("removal for a joiner", () => etcd.remove(nodeId));
    }
    if (etcd.has(one.nodeId))
      this.#journal.change("remove its own stale member", () => etcd.remove(one.nodeId));
    one.joining = "granted";
    one.stepAt = now + SECOND * (1 + randomInteger(rng, 10));
  }

  #continueJoin(one: ModelNode): void {
    if (one.joining === "unrecorded") return this.#wipe(one);
    const world = this.#world;
    const { etcd, rng } = world;
    if (world.now < one.stepAt) return;
    const helper = world.nodes.find((other) => this.#helps(one, other));
    const isHealthy =
      helper && etcd.voters.every((nodeId) => nodeId === one.nodeId || world.responds(helper, nodeId));
    if (!helper || (this.#rules.joinIsChecked && !isHealthy)) return this.#abortJoin(one);
    if (one.joining === "granted") {
      const hasLearner = etcd.members.some(({ isLearner }) => isLearner);
      if (hasLearner || !world.mayAnnounce(helper)) return this.#abortJoin(one);
      this.#journal.change(`${one.rank} is a learner`, () => etcd.announce(one.nodeId));
      one.joining = "copying";
      one.stepAt = world.now + SECOND * (1 + randomInteger(rng, 8));
      return;
    }
    if (!etcd.has(one.nodeId)) return this.#abortJoin(one);
    this.#journal.change(`${one.rank} votes`, () => {
      etcd.vote(one.nodeId);
      one.joining = "unrecorded";
    });
    if (randomInteger(rng, LATE_FAILURES) === 0) {
      one.stepAt = world.now + SECOND * (1 + randomInteger(rng, 8));
      return;
    }
    one.joining = "no";
    one.role = "server";
    if (this.#lock?.holder === one) this.#lock = undefined;
  }

  /** Resets a node whose join failed after its promotion, as the real driver does. */
  #wipe(one: ModelNode): void {
    const { etcd, now } = this.#world;
    if (now < one.stepAt) return;
    const { voteIsGivenBack, wipeIsChecked } = this.#rules;
    if (voteIsGivenBack && !this.#world.reachesMajority(one)) return;
    if (voteIsGivenBack && wipeIsChecked && !this.#world.isMajorityWithout(one)) return;
    this.#journal.change(`${one.rank} wipes its data as a voter`, () => {
      if (voteIsGivenBack) etcd.remove(one.nodeId);
      one.joining = "no";
    });
  }

  /** Aborts a join. Like the real driver, it removes the node's learner if etcd is reachable. */
  #abortJoin(one: ModelNode): void {
    const { etcd } = this.#world;
    one.joining = "no";
    const own = etcd.members.find(({ nodeId }) => nodeId === one.nodeId);
    if (own?.isLearner && this.#world.reachesMajority(one))
      this.#journal.change("withdraw a learner", () => etcd.remove(one.nodeId));
  }

  #stepDown(one: ModelNode, helper: ModelNode): void {
    const { etcd } = this.#world;
    const others = etcd.voters.filter((nodeId) => nodeId !== one.nodeId);
    const areHealthy = others.length > 0 && others.every((nodeId) => this.#world.responds(helper, nodeId));
    const isReplaced = one.servers.every((nodeId) => others.includes(nodeId));
    const isListed = etcd.has(one.nodeId);
    if (isListed && this.#rules.stepDownIsChecked && !(areHealthy && isReplaced)) return;
    if (!this.#takeLock(one)) return;
    if (isListed) this.#journal.change(`${one.rank} steps down`, () => etcd.remove(one.nodeId));
    one.role = "worker";
    this.#lock = undefined;
  }

  /** Tries to take the lock on etcd membership changes. */
  #takeLock(one: ModelNode): boolean {
    const { now } = this.#world;
    if (this.#lock && this.#lock.holder !== one && now < this.#lock.until) return false;
    this.#lock = { holder: one, until: now + LOCK_MS };
    return true;
  }
}
