import type { NodeId } from "@cluster-os/identity";
import { hostOf, type Address, type Member } from "@cluster-os/membership";
import { compareText, type Instant } from "@cluster-os/std";
import type { Peer } from "../context.ts";
import type { NodeStore } from "../state.ts";

export interface PeerRegistryOptions {
  readonly self: NodeId;
  readonly store: NodeStore;
  readonly lazyPersistMs: number;
  /** Whether a node is still a member. */
  readonly isAdmitted: (nodeId: NodeId) => boolean;
}

const SERVER_ROLE = "server";
const MAX_REMEMBERED_PEERS = 64;

/** Formation's view of the other members. It also stores their last addresses for the next start. */
export class PeerRegistry {
  readonly #options: PeerRegistryOptions;
  /** The cached result of `among`, with its inputs. It is needed in every step. */
  #known:
    | {
        readonly members: readonly Member[];
        readonly servers: readonly NodeId[];
        readonly peers: readonly Peer[];
      }
    | undefined;

  /** The hosts of the members that were known when this node joined. */
  readonly #foundAt = new Set<string>();
  /** The cached hosts of all members, with their inputs. */
  #hosts:
    | { readonly members: readonly Member[]; readonly peers: unknown; readonly all: ReadonlySet<string> }
    | undefined;

  constructor(options: PeerRegistryOptions) {
    this.#options = options;
  }

  among(members: readonly Member[], servers: readonly NodeId[]): readonly Peer[] {
    if (this.#known?.members !== members || this.#known.servers !== servers)
      this.#known = { members, servers, peers: peersAmong(members, servers, this.#options.self) };
    return this.#known.peers;
  }

  found(addresses: readonly Address[]): void {
    for (const address of addresses) this.#foundAt.add(hostOf(address));
  }

  /** Whether this host is a member's current or last known address. */
  isAnyAt(host: string, members: readonly Member[]): boolean {
    return this.#foundAt.has(host) || this.#hostsOf(members).has(host);
  }

  /**
   * Stores a member's address. In a large cluster, each node stores the members whose IDs follow its own on a
   * ring. Together they then cover every member, whichever nodes are missing after a power cut. Storing the
   * most recently seen members would give all nodes the same few.
   */
  remember({ nodeId, address, status }: Member, now: Instant): void {
    if (status !== "alive" || address === "") return;
    const { self, store, lazyPersistMs, isAdmitted } = this.#options;
    const { peers } = store.state;
    if (peers.some(([known, at]) => known === nodeId && at === address)) return;
    const others = peers.filter(([known]) => known !== nodeId && isAdmitted(known));
    const next = [...others, [nodeId, address] as [NodeId, Address]]
      .sort(([left], [right]) => Number(left < self) - Number(right < self) || compareText(left, right))
      .slice(0, MAX_REMEMBERED_PEERS);
    if (next.some(([known]) => known === nodeId)) store.changeLazily({ peers: next }, now + lazyPersistMs);
  }

  #hostsOf(members: readonly Member[]): ReadonlySet<string> {
    const { peers } = this.#options.store.state;
    if (this.#hosts?.members !== members || this.#hosts.peers !== peers) {
      const addresses = [...members.map(({ address }) => address), ...peers.map(([, address]) => address)];
      this.#hosts = { members, peers, all: new Set(addresses.map(hostOf)) };
    }
    return this.#hosts.all;
  }
}

function peersAmong(members: readonly Member[], servers: readonly NodeId[], self: NodeId): readonly Peer[] {
  return members
    .filter(({ nodeId }) => nodeId !== self)
    .map(({ nodeId, status, address, description }) => ({
      nodeId,
      address,
      isAlive: status === "alive" || status === "suspect",
      isServer: servers.includes(nodeId) || (description?.roles.includes(SERVER_ROLE) ?? false),
      sealingKey: description?.sealingKey,
      ringKeyId: description?.ringKeyId,
    }));
}
