import { joinKeyId } from "@cluster-os/formation";
import type { JoinKeyDecision } from "@cluster-os/admission";
import { JOIN_KEY_LABEL, joinKeyObject, NAMESPACE, readJoinKeyObject } from "@cluster-os/api";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { Rng } from "@cluster-os/std";
import { createOnce } from "../kube.ts";

export interface JoinKeyRotationOptions {
  readonly kube: KubeClient;
  readonly rng: Rng;
  /** IDs of the keys that currently admit a host without approval. */
  readonly acceptedIds: () => readonly string[];
  /** The active key as this node knows it; undefined before the first rotation. */
  readonly activeKey: () => JoinKeyDecision | undefined;
  /** Signs the record and gossips it. */
  readonly publish: (decision: JoinKeyDecision) => Promise<void>;
}

/** Rotates the join key. It first creates a Secret with the next sequence number, which succeeds only once, and then a record. */
export class JoinKeyRotation {
  readonly #options: JoinKeyRotationOptions;

  constructor(options: JoinKeyRotationOptions) {
    this.#options = options;
  }

  /** Generates and publishes a new key, at an administrator's request. */
  async rotate(wallTime: number): Promise<JoinKeyDecision> {
    const { kube, rng, acceptedIds, activeKey } = this.#options;
    // An etcd that was restored from a snapshot may be behind the members.
    const newest = (await this.#unpublished()) ?? activeKey();
    const before = newest ? [...newest.retired, joinKeyId(newest.key)] : [];
    const decision: JoinKeyDecision = {
      sequence: (newest?.sequence ?? 0) + 1,
      key: rng.bytes(32),
      retired: [...new Set([...before, ...acceptedIds()])],
      createdAt: Math.round(wallTime),
    };
    // Concurrent rotations get the same key.
    const isFirst = await createOnce(kube, joinKeyObject(decision));
    const decided = isFirst ? decision : ((await this.list()).at(-1) ?? decision);
    await this.#options.publish(decided);
    return decided;
  }

  /** Publishes a key that is stored but not active yet. Runs on the leader. */
  async round(): Promise<void> {
    const decided = await this.#unpublished();
    if (decided) await this.#options.publish(decided);
  }

  /** Returns the newest stored key if it is not active yet. */
  async #unpublished(): Promise<JoinKeyDecision | undefined> {
    const newest = (await this.list()).at(-1);
    return newest && newest.sequence > (this.#options.activeKey()?.sequence ?? 0) ? newest : undefined;
  }

  /** Lists all keys, oldest first. */
  async list(): Promise<readonly JoinKeyDecision[]> {
    const selection = { namespace: NAMESPACE, labelSelector: JOIN_KEY_LABEL };
    const { items } = await this.#options.kube.list(RESOURCES.secret, selection);
    return items
      .flatMap((object) => readJoinKeyObject(object) ?? [])
      .sort((left, right) => left.sequence - right.sequence);
  }
}
