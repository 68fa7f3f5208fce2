/** The directory for the state of cluster-os-setup, below the root. */
export const STATE_DIRECTORY = "var/lib/cluster-os-image";

export interface SetupHost {
  /** The root of the node's file system. */
  readonly root: string;
  /** Makes a running service read its files again. Does not start it, and does not wait. */
  readonly reload: (unit: string) => Promise<unknown>;
  readonly removeLink: (name: string) => Promise<unknown>;
  /** Returns the addresses that respond, of the node's gateways, its peers and `also`. */
  readonly probe: (also: readonly string[]) => Promise<readonly string[]>;
  /** Returns the gateways and peers that respond, and the peers that responded in the last minutes. */
  readonly baseline: () => Promise<readonly string[]>;
  /** Starts the service that decides whether a change of the network settings is kept. Does not wait. */
  readonly startTrial: () => Promise<unknown>;
  /** Stops that service, and waits until it has exited. */
  readonly stopTrial: () => Promise<unknown>;
  readonly log: (message: string) => void;
}
