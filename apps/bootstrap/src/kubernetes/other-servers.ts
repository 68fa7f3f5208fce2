import { nodeName, type NodeId } from "@cluster-os/identity";
import type { JoinCredentials } from "@cluster-os/kubernetes";
import type { Timeouts } from "@cluster-os/std";
import type { PeerApiClient } from "../peer-api/client.ts";
import type { View } from "../view.ts";
import { requestJoinCredentials, JOIN_DONE_TOPIC } from "./credentials.ts";
import { requestStepDown } from "./step-down.ts";

/** Long enough for two requests to a healthy API server. */
const RELEASE_TIMEOUT_MS = 5000;

export interface OtherServersOptions {
  readonly self: NodeId;
  readonly view: View;
  readonly peers: PeerApiClient;
  /** The timeout scale. */
  readonly timeouts: Timeouts;
  /** Called when this node may have been granted the etcd change lock. */
  readonly onSlot: () => void;
  /** Stores the authority key's seed, which a node receives when it becomes a server. */
  readonly storeAuthority: (seed: Uint8Array) => Promise<void>;
}

/** The peer API client for the requests that this node sends to other servers to join or change its role. */
export class OtherServers {
  readonly #options: OtherServersOptions;

  constructor(options: OtherServersOptions) {
    this.#options = options;
  }

  /** Another server that reports a ready API server. */
  get ready(): NodeId | undefined {
    const { view, self } = this.#options;
    return view.readyServers(view.epoch.epoch).find((server) => server !== self);
  }

  /** Returns undefined if the server cannot grant credentials yet. */
  async requestCredentials(
    from: NodeId,
    role: "server" | "worker",
    operation: "join" | "promote" | "readmit",
    signal: AbortSignal,
  ): Promise<JoinCredentials | undefined> {
    const { view, peers, onSlot, storeAuthority } = this.#options;
    const address = view.find(from)?.meshAddress;
    if (address === undefined) return undefined;
    const request = { role, act: operation, epoch: view.epoch.epoch, rolesEpoch: view.rolesEpoch };
    const granted = await requestJoinCredentials({ peers, from, address, request, signal });
    if (granted && role === "server") onSlot();
    if (granted?.authoritySeed) await storeAuthority(granted.authoritySeed);
    return granted?.credentials;
  }

  async requestStepDown(from: NodeId, mode: "demote" | "set-aside", signal: AbortSignal) {
    const { view, peers, onSlot } = this.#options;
    const address = view.find(from)?.meshAddress;
    if (address === undefined) return undefined;
    const response = await requestStepDown({
      peers,
      from,
      address,
      rolesEpoch: view.rolesEpoch,
      mode,
      signal,
    });
    if (response) onSlot();
    return response;
  }

  /** Requests that a server release this node's etcd change lock. Throws if the request fails. */
  async releaseSlot(to: NodeId, signal: AbortSignal): Promise<void> {
    const { view, peers, timeouts } = this.#options;
    const address = view.find(to)?.meshAddress;
    if (address === undefined) throw new Error(`${nodeName(to)} is no longer a member`);
    // The Kubernetes pass waits for this, and API servers stall during an etcd election.
    const deadline = timeouts.signal(RELEASE_TIMEOUT_MS, signal);
    await peers.request({ to, address, topic: JOIN_DONE_TOPIC, body: new Uint8Array(), signal: deadline });
  }
}
