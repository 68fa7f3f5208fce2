import { equalBytes } from "@cluster-os/std";
import { isKeylessTag, JoinKey } from "./join-key.ts";
import type { NodeState } from "../state.ts";

/** Returns the key for join requests: the configured one, or its replacement inherited from a former cluster. */
export function ownJoinKey(
  configured: Uint8Array | undefined,
  { inheritedJoinKey: inherited }: Pick<NodeState, "inheritedJoinKey">,
): JoinKey {
  const own = new JoinKey(configured);
  return inherited?.insteadOf === own.id ? new JoinKey(inherited.key) : own;
}

/** The join keys that this node knows: the configured one and, on a member, the cluster's newest. */
export class JoinKeys {
  /** The key with which this node bootstraps or joins a cluster. */
  readonly own: JoinKey;
  readonly #current: () => Uint8Array | undefined;
  #known: { readonly bytes: Uint8Array; readonly key: JoinKey } | undefined;

  constructor(own: JoinKey, current: () => Uint8Array | undefined = () => undefined) {
    this.own = own;
    this.#current = current;
  }

  /** The key that authenticates this node's beacons. It may be absent. */
  get newest(): JoinKey {
    const bytes = this.#current();
    if (bytes === undefined) return this.own;
    if (!this.#known || !equalBytes(this.#known.bytes, bytes))
      this.#known = { bytes, key: new JoinKey(bytes) };
    return this.#known.key;
  }

  /** All present keys, newest first. */
  get all(): readonly JoinKey[] {
    const { newest, own } = this;
    const keys = newest.id === own.id ? [own] : [newest, own];
    return keys.filter(({ isPresent }) => isPresent);
  }

  /** Returns the key with this beacon tag. */
  find(tag: Uint8Array): JoinKey | undefined {
    return this.all.find((key) => equalBytes(key.tag, tag));
  }

  /** Whether this node has a join key and the tag belongs to an unknown one. */
  isForeignTag(tag: Uint8Array): boolean {
    return this.newest.isPresent && !isKeylessTag(tag) && !this.find(tag);
  }
}
