import { createHash } from "node:crypto";
import { signingKeyAt, type SlurmKey, type SlurmKeys, type SlurmNodeStatus } from "@cluster-os/api";

/** The keys in use on this node, by {@link secretDigest}, for either authentication method. */
export interface LoadedKeys {
  /** The signing key. */
  readonly signing?: string | undefined;
  /** The keys that are staged, or also accepted. */
  readonly others: readonly string[];
}

/** munge's key files on this node. */
export interface KeyFiles {
  /** The key that munged signs with. */
  readonly current?: Uint8Array | undefined;
  /** The staged key. */
  readonly next?: Uint8Array | undefined;
}

export type KeyAction =
  /** Store the next key beside the current one. */
  | { readonly kind: "stage-key"; readonly key: SlurmKey }
  /** Remove the staged key. */
  | { readonly kind: "drop-staged-key" }
  /** Sign with this key from now on. */
  | { readonly kind: "use-key"; readonly key: SlurmKey };

/**
 * Plans the changes to munge's keys at `wallTimeMs` (Unix ms). From the switch time on, every node signs with the next key,
 * including nodes that return later. It uses the wall clock, which chrony synchronizes across nodes.
 */
export function planKeys(files: KeyFiles, keys: SlurmKeys, wallTimeMs: number): readonly KeyAction[] {
  const { next } = keys;
  const key = signingKeyAt(keys, wallTimeMs);
  const staged = next !== undefined && next !== key ? next : undefined;
  const actions: KeyAction[] = [];
  if (staged && !isSame(files.next, staged.secret)) actions.push({ kind: "stage-key", key: staged });
  if (!isSame(files.current, key.secret)) actions.push({ kind: "use-key", key });
  if (!staged && files.next !== undefined) actions.push({ kind: "drop-staged-key" });
  return actions;
}

/** munged is restarted whenever its key changes, so the files show which keys it uses. */
export function loadedMungeKeys({ current, next }: KeyFiles): LoadedKeys {
  return { signing: current && keyDigest(current), others: next ? [keyDigest(next)] : [] };
}

/** Milliseconds until the key switch; undefined if none is scheduled, or it has passed. */
export function switchInMs({ next, switchAt }: SlurmKeys, wallTimeMs: number): number | undefined {
  if (next === undefined || switchAt === undefined) return undefined;
  const inMs = Date.parse(switchAt) - wallTimeMs;
  return inMs > 0 ? inMs : undefined;
}

/** The generations of the keys in use on this node. An unknown key has none. */
export function generationsOf(
  { signing, others }: LoadedKeys,
  { current, next }: SlurmKeys,
): NonNullable<SlurmNodeStatus["keyGenerations"]> {
  const signs = [current, ...(next ? [next] : [])].find(({ secret }) => keyDigest(secret) === signing);
  const isReady = next !== undefined && next !== signs && others.includes(keyDigest(next.secret));
  return { ...(signs && { current: signs.generation }), ...(isReady && { next: next.generation }) };
}

export function keyDigest(secret: Uint8Array): string {
  return secretDigest("slurm-key", secret);
}

/** Identifies a secret and its purpose without revealing it. 128 bits, in hex. */
export function secretDigest(
  use: "slurm-key" | "slurm-token-key" | "slurm-database",
  secret: Uint8Array,
): string {
  return createHash("sha256").update(`cluster-os/${use}\0`).update(secret).digest("hex").slice(0, 32);
}

function isSame(left: Uint8Array | undefined, right: Uint8Array): boolean {
  return left !== undefined && Buffer.compare(left, right) === 0;
}
