import { createHash } from "node:crypto";
import { fromHex, invariant, toBase32, toHex } from "@cluster-os/std";
import { z } from "zod";

/** "ed25519:" followed by the 64 hexadecimal digits of a node's public key. Nothing else identifies a node. */
export const NodeId = z
  .string()
  .regex(/^ed25519:[0-9a-f]{64}$/, "a node ID is ed25519: and 64 lower-case hexadecimal digits")
  .brand<"NodeId">();
export type NodeId = z.infer<typeof NodeId>;

/** Returns the node ID of a raw 32-byte Ed25519 public key. */
export function nodeIdOf(publicKey: Uint8Array): NodeId {
  invariant(publicKey.length === 32, "an Ed25519 public key has 32 bytes");
  return `ed25519:${toHex(publicKey)}` as NodeId;
}

/** Returns the raw 32-byte public key in a node ID. */
export function publicKeyOf(nodeId: NodeId): Uint8Array {
  const known = publicKeys.get(nodeId);
  if (known) return known;
  const created = fromHex(nodeId.slice("ed25519:".length));
  if (publicKeys.size >= PUBLIC_KEY_CACHE_LIMIT) publicKeys.clear();
  publicKeys.set(nodeId, created);
  return created;
}

// Cached, because every message needs the keys of its sender and its recipient.
const PUBLIC_KEY_CACHE_LIMIT = 8_192;
const publicKeys = new Map<NodeId, Uint8Array>();

/**
 * Returns the name that a node has as host name, in Kubernetes and in SLURM: "n-" and ten base32 characters
 * of the key's SHA-256. That fits in a table, and 50 bits do not collide within a cluster.
 */
export function nodeName(nodeId: NodeId): string {
  const digest = createHash("sha256").update(publicKeyOf(nodeId)).digest();
  return `n-${toBase32(digest).slice(0, 10)}`;
}
