import type { RevocationPayload } from "@cluster-os/admission";
import type { NodeProtocol } from "@cluster-os/formation";
import type { ServerAddress } from "@cluster-os/kubernetes";
import type { Member } from "@cluster-os/membership";
import { meshAddress, type AddressPlan } from "@cluster-os/mesh";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { compareText } from "@cluster-os/std";
import { versionBlocker } from "./protocol/version-skew.ts";

/** A member with its index and the mesh address derived from it. */
export interface PlacedMember {
  readonly member: Member;
  readonly index: number;
  readonly meshAddress: string;
}

/** An admitted node. */
export interface RosterEntry {
  readonly nodeId: NodeId;
  readonly index: number;
  /** Whether it has announced its departure, and has not rejoined since. False while it is unseen. */
  readonly hasLeft: boolean;
  /** Gossip's table is not stored, so after a restart of the whole cluster, it lacks the nodes that are off or have left. */
  readonly isUnseen?: boolean;
}

/**
 * This node's current view of the cluster, for the controllers. It has no state: every value is computed from the protocol, so no
 * two controllers can disagree.
 */
export class View {
  readonly #protocol: NodeProtocol;

  constructor(protocol: NodeProtocol) {
    this.#protocol = protocol;
  }

  /** False until the protocol has read its stored state. Until then a member looks like a new node. */
  get isLoaded(): boolean {
    return this.#protocol.status.lifecycle !== "init";
  }

  /** Changes whenever a node is admitted or revoked. */
  get rosterRevision(): number | undefined {
    return this.#protocol.roster?.revision;
  }

  /** Values of which at least one differs, by identity, after the members, the roster or the roles have changed. */
  get revision(): readonly unknown[] {
    return [this.#protocol.members(), this.rosterRevision, this.rolesEpoch, this.epoch.epoch];
  }

  get clusterId(): string | undefined {
    return this.#protocol.genesis?.clusterId;
  }

  get addressPlan(): AddressPlan | undefined {
    return this.#protocol.genesis?.payload.addressPlan;
  }

  get selfIndex(): number | undefined {
    return this.#protocol.status.index;
  }

  get selfAddress(): string | undefined {
    return this.selfIndex === undefined ? undefined : this.#addressOf(this.selfIndex);
  }

  /** The elected control-plane nodes, in order; empty until this node is a member. */
  get servers(): readonly NodeId[] {
    return this.#protocol.servers;
  }

  /** The epoch of the current roles; 0 for the initial ones. */
  get rolesEpoch(): number {
    return this.#protocol.status.roles?.epoch ?? 0;
  }

  isServer(nodeId: NodeId): boolean {
    return this.servers.includes(nodeId);
  }

  /** Every admitted node, including those from which no gossip was ever received. */
  roster(): readonly RosterEntry[] {
    const statuses = new Map(this.#protocol.members().map(({ nodeId, status }) => [nodeId, status]));
    const entries = this.#protocol.roster?.entries() ?? [];
    return entries.map(({ nodeId, index }) => ({
      nodeId,
      index,
      hasLeft: statuses.get(nodeId) === "left",
      isUnseen: !statuses.has(nodeId),
    }));
  }

  /** Name and mesh address of every admitted node, reachable or not, lowest index first. Revoked nodes are not admitted. */
  nodeAddresses(): readonly ServerAddress[] {
    const entries = this.#protocol.roster?.entries() ?? [];
    return entries.map(({ nodeId, index }) => ({
      nodeName: nodeName(nodeId),
      address: this.#addressOf(index),
    }));
  }

  /** Returns why the servers' versions block changes to the control plane, if they do. */
  versionBlocker(): string | undefined {
    const { nodeId, diagnostics } = this.#protocol.status;
    const members = this.#protocol.members();
    const own = members.find((member) => member.nodeId === nodeId)?.description?.version;
    return own && versionBlocker({ own, servers: this.servers, members, diagnostics });
  }

  isRevoked(nodeId: NodeId): boolean {
    return this.#protocol.roster?.isRevoked(nodeId) ?? false;
  }

  /** The revoked nodes, in the order of their revocation. */
  revoked(): readonly NodeId[] {
    const records = [...(this.#protocol.roster?.revoked() ?? [])];
    records.sort((left, right) => left.revokedAt - right.revokedAt || compareText(left.nodeId, right.nodeId));
    return records.map(({ nodeId }) => nodeId);
  }

  /** All signed revocation records. */
  revocations(): readonly RevocationPayload[] {
    return this.#protocol.roster?.revoked() ?? [];
  }

  /** IDs of the join keys that admit a host without approval. */
  get joinKeyIds(): readonly string[] {
    return this.#protocol.joinKeyIds;
  }

  /** Mesh addresses of all servers but `self`, including those from which no gossip was ever received. */
  otherServers(self: NodeId): readonly string[] {
    return this.roster()
      .filter(({ nodeId }) => nodeId !== self && this.isServer(nodeId))
      .map(({ index }) => this.#addressOf(index));
  }

  /** The admitted members in gossip's table, lowest index first. To count nodes, use {@link roster}. */
  members(): readonly PlacedMember[] {
    const { roster } = this.#protocol;
    if (!roster) return [];
    const placed = this.#protocol.members().flatMap((member) => {
      const index = roster.indexOf(member.nodeId);
      return index === undefined ? [] : [{ member, index, meshAddress: this.#addressOf(index) }];
    });
    return placed.sort((left, right) => left.index - right.index);
  }

  /** Name of the admitted node with this mesh address. */
  nameAt(address: string): string | undefined {
    const entry = this.roster().find(({ index }) => this.#addressOf(index) === address);
    return entry && nodeName(entry.nodeId);
  }

  find(nodeId: NodeId): PlacedMember | undefined {
    return this.members().find(({ member }) => member.nodeId === nodeId);
  }

  /** Live members that report Kubernetes as ready under `epoch`, lowest index first. */
  readyMembers(epoch: number): readonly PlacedMember[] {
    return this.members().filter(
      ({ member: { status, description } }) =>
        status === "alive" &&
        description?.kubernetes.state === "ready" &&
        description.kubernetes.epoch === epoch,
    );
  }

  /** Live servers that report a ready API server under `epoch`, lowest index first. */
  readyServers(epoch: number): readonly NodeId[] {
    return (
      this.readyMembers(epoch)
        .filter(({ member }) => this.isServer(member.nodeId))
        // An elected server is a worker until its promotion completes.
        .filter(({ member }) => member.description?.roles.includes("server"))
        .map(({ member }) => member.nodeId)
    );
  }

  /** The bootstrap epoch as this node knows it, and the node that initialises Kubernetes in it. */
  get epoch(): {
    readonly epoch: number;
    readonly initialiser: NodeId | undefined;
    readonly isEstablished: boolean;
  } {
    const { established, epoch } = this.#protocol.status;
    if (established)
      return { epoch: established.epoch, initialiser: established.initialiser, isEstablished: true };
    return { epoch: epoch?.epoch ?? 0, initialiser: epoch?.initialiser, isEstablished: false };
  }

  #addressOf(index: number): string {
    const plan = this.addressPlan;
    if (!plan) throw new Error("there is no address plan before genesis");
    return meshAddress(plan, index);
  }
}
