/** A WireGuard peer as the device reports it. */
export interface PeerState {
  /** Raw 32-byte X25519 public key. */
  readonly publicKey: Uint8Array;
  /** The peer's current address, such as `10.0.0.7:51820` or `[fe80::7%eth0]:51820`. WireGuard updates it on roaming. */
  readonly endpoint?: string;
  /** The CIDRs that are routed to this peer, and the only source addresses that it may use. */
  readonly allowedIps: readonly string[];
  /** Seconds between keepalives; absent when off. */
  readonly persistentKeepaliveS?: number;
  /** Last completed handshake, Unix milliseconds; absent if never. */
  readonly latestHandshakeMs?: number;
  readonly rxBytes: number;
  readonly txBytes: number;
}

export interface DeviceState {
  readonly name: string;
  /** Absent while the device has no private key. */
  readonly publicKey?: Uint8Array;
  /** The UDP port, or 0 if none is set. */
  readonly listenPort: number;
  readonly peers: readonly PeerState[];
}

export type PeerChange =
  /** Adds a peer, or updates the specified fields. `allowedIps` replaces the whole list. */
  | {
      readonly kind: "set-peer";
      readonly publicKey: Uint8Array;
      readonly endpoint?: string;
      readonly allowedIps?: readonly string[];
      readonly persistentKeepaliveS?: number;
    }
  | { readonly kind: "remove-peer"; readonly publicKey: Uint8Array };

/**
 * A change that is applied in one call. Peers that it does not mention are unaffected and keep their sessions. A rejected
 * change may have been partly applied, so read the device again.
 */
export interface DeviceChange {
  readonly privateKey?: Uint8Array;
  readonly listenPort?: number;
  /** Applied in order. */
  readonly peers: readonly PeerChange[];
}

/** The device rejected a request or could not be reached. */
export class WireGuardError extends Error {
  override readonly name = "WireGuardError";
}

/**
 * Manages the WireGuard interfaces on this host, for any implementation. LinkDriver creates interfaces, addresses and routes.
 * `get` and `configure` throw a {@link WireGuardError} if the interface does not exist.
 */
export interface WireGuardDevice {
  /** Returns the names of this implementation's WireGuard interfaces. */
  list(): Promise<readonly string[]>;
  get(name: string): Promise<DeviceState>;
  configure(name: string, change: DeviceChange): Promise<void>;
  /** Removes an interface and all its peers. Succeeds if the interface does not exist. */
  remove(name: string): Promise<void>;
}
