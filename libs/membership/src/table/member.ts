import type { NodeId } from "@cluster-os/identity";
import { z } from "zod";

/**
 * A node's gossip address as the network driver formats it: `10.0.0.7:8686`, `[fd00::7]:8686` or
 * `[fe80::7%eth0]:8686`. A zone is meaningful only on this node.
 */
export type Address = string;

const X25519Key = z.instanceof(Uint8Array).refine((key) => key.length === 32, "an X25519 key has 32 bytes");
const Proof = z.instanceof(Uint8Array).refine((proof) => proof.length === 64, "a proof has 64 bytes");
const Port = z.int().min(1).max(65_535);
const Count = z.int().min(0);
const Word = z.string().max(64);

/** A node's description of itself. The node signs it, so no other node can change it. */
export const NodeDescription = z.object({
  /** Raw X25519 public key of its WireGuard interface. */
  wireguardKey: X25519Key,
  /** The next WireGuard key, announced in advance so that the rotation interrupts no connection. */
  nextWireguardKey: X25519Key.exactOptional(),
  /**
   * Proofs that the node holds the two keys. The code that configures peers checks them with
   * `isAgreementKeyProven`.
   */
  wireguardProof: Proof.exactOptional(),
  nextWireguardProof: Proof.exactOptional(),
  /** Raw X25519 public key to which secrets for this node are encrypted. */
  sealingKey: X25519Key,
  /** The ID of the newest gossip key that it can decrypt with. */
  ringKeyId: z.int().min(1).max(0xffff_ffff),
  gossipPort: Port,
  wireguardPort: Port,
  capabilities: z.object({ cpu: Count, memoryBytes: Count, gpus: Count }),
  roles: z.array(Word).max(32),
  /** The state of its Kubernetes component, as that component names it, and the bootstrap epoch. */
  kubernetes: z.object({ state: Word, epoch: Count }),
  lifecycle: Word,
  version: Word,
  /** The administrator's label for the node, shown beside its node name. */
  label: Word.exactOptional(),
  /** Its failure domain from its config file, such as a rack or a room. */
  zone: Word.exactOptional(),
  /** What makes it a worse control-plane server than an ordinary PC. Older versions report nothing. */
  serverLimits: z.array(Word).max(16).exactOptional(),
  /** Its addresses by the kind of link, without zones. Only a node that has WiFi announces them. */
  links: z.object({ wired: z.array(Word).max(8), wireless: z.array(Word).max(8) }).exactOptional(),
  /**
   * Its IPv4 addresses on the LAN, and whether the first is reachable through the mesh, which it does not
   * know yet while it starts. Older versions report nothing.
   */
  lan: z
    .object({ addresses: z.array(Word).max(8), isTranslated: z.boolean().exactOptional() })
    .exactOptional(),
  /** It bootstrapped the cluster with a version that replaces unfit servers. */
  replacesUnfitServers: z.boolean().exactOptional(),
});
export type NodeDescription = z.infer<typeof NodeDescription>;

/**
 * - alive: responds, as far as this node knows.
 * - suspect: missed a probe, and can refute that until the suspicion expires.
 * - failed: did not refute in time. It is redialed forever in case it returns.
 * - left: announced that it leaves, and is not redialed.
 */
export type MemberStatus = "alive" | "suspect" | "failed" | "left";

export interface Member {
  readonly nodeId: NodeId;
  /** `nodeName(nodeId)`. */
  readonly name: string;
  /** This package does not set it. Callers add it from the admission records. */
  readonly index?: number;
  readonly status: MemberStatus;
  readonly incarnation: number;
  /** Empty for this node itself, and while no usable address is known. */
  readonly address: Address;
  /** Undefined only for a node that had already left when this node learned of it. */
  readonly description: NodeDescription | undefined;
}
