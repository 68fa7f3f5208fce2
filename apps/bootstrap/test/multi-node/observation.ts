/** One node's view of the cluster. */
export interface NodeObservation {
  readonly name: string;
  /** Whether the node has ever reported its (fake) Kubernetes as ready. */
  readonly isReady: boolean;
  /** The names of all members, including this node. */
  readonly members: readonly string[];
  /** The public keys of its WireGuard peers in hex, or undefined while there is no device. */
  readonly peers: readonly string[] | undefined;
  /** Its own WireGuard public key. */
  readonly key: string | undefined;
}
