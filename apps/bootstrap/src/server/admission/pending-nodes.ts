import {
  APPLIED_AT_ANNOTATION,
  NODE_ID_ANNOTATION,
  PENDING_LABEL,
  pendingNodeObject,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { NodeId, nodeName } from "@cluster-os/identity";
import { MAX_INDEX } from "@cluster-os/mesh";
import { when, type KubeClient } from "@cluster-os/kube";
import type { Logger } from "@cluster-os/std";
import { PeerApiError } from "../../peer-api/protocol.ts";
import type { RosterEntry } from "../../view.ts";
import { takeIndex } from "./admissions.ts";
import { CLUSTER_NODES, createOnce } from "../kube.ts";

export interface PendingNodesOptions {
  readonly kube: KubeClient;
  readonly isMember: (nodeId: NodeId) => boolean;
  /** Every admitted node. */
  readonly roster: () => readonly RosterEntry[];
  readonly isRevoked: (nodeId: NodeId) => boolean;
  readonly admit: (nodeId: NodeId, index: number) => Promise<void>;
  readonly logger: Logger;
}

/** A host that waits for an administrator's approval. */
export interface PendingNode {
  readonly name: string;
  readonly nodeId: NodeId;
  /** The time of its last join request, in RFC 3339. */
  readonly appliedAt: string;
  readonly isApproved: boolean;
}

/** Any host on the LAN can generate keys and request to join under each of them, so the list is bounded. */
export const MAX_PENDING = 64;
/** A pending host repeats its request several times a minute. Its object is refreshed less often, and expires when it stops. */
const REFRESH_MS = 600_000;
const EXPIRY_MS = 3_600_000;

/**
 * Tracks hosts that need an administrator's approval: those without a valid join key, or all of them if the ClusterConfiguration
 * requires it. Each has a ClusterNode, and is approved by setting `spec.admission: Approved` in it.
 */
export class PendingNodes {
  readonly #options: PendingNodesOptions;
  readonly #waiting = new Set<NodeId>();

  constructor(options: PendingNodesOptions) {
    this.#options = options;
  }

  /** Queues a join request that needs approval. */
  enqueue(nodeId: NodeId): void {
    if (this.#waiting.size < MAX_PENDING) this.#waiting.add(nodeId);
  }

  /** Creates or refreshes the ClusterNodes of the queued requests. Runs on every server. */
  async publish(wallTime: number): Promise<void> {
    if (this.#waiting.size === 0) return;
    const known = new Map((await this.list()).map((pending) => [pending.nodeId, pending]));
    let count = known.size;
    for (const nodeId of this.#waiting) {
      this.#waiting.delete(nodeId);
      const pending = known.get(nodeId);
      if (pending) await this.#refresh(pending, wallTime);
      else if ((count += 1) <= MAX_PENDING) await this.#create(nodeId, wallTime);
    }
  }

  /** Admits approved hosts, and deletes expired requests. Runs on the leader. */
  async reconcile(wallTime: number): Promise<void> {
    const { kube, isMember, isRevoked, roster, admit, logger } = this.#options;
    for (const { name, nodeId, appliedAt, isApproved } of await this.list()) {
      if (isMember(nodeId) || isRevoked(nodeId))
        await this.#patch(name, { labels: { [PENDING_LABEL]: null } });
      else if (isApproved) {
        logger.info("node is approved", { node: name });
        await admit(nodeId, await takeIndex(kube, nodeId, MAX_INDEX, roster()));
      } else if (wallTime - Date.parse(appliedAt) > EXPIRY_MS) {
        await kube
          .delete(CLUSTER_NODES, { name })
          .catch(when<unknown>((error) => error.isNotFound, undefined));
      }
    }
  }

  /**
   * Approves a host by name, or by public key even before its first request. Throws a PeerApiError with the reason if it cannot.
   */
  async approve(node: string, wallTime: number): Promise<PendingNode> {
    const pending = (await this.list()).find(({ name, nodeId }) => name === node || nodeId === node);
    const nodeId = pending?.nodeId ?? NodeId.safeParse(node).data;
    if (!nodeId) {
      throw new PeerApiError(
        409,
        `no node named ${node} is waiting for approval; see \`cluster-os pending\`, or give a public key to approve a node in advance`,
      );
    }
    const { kube, isMember, isRevoked } = this.#options;
    if (isMember(nodeId)) throw new PeerApiError(409, `${node} is already a member`);
    if (isRevoked(nodeId))
      throw new PeerApiError(409, `${node} is permanently revoked; the host needs a new identity to join`);
    const name = nodeName(nodeId);
    if (!pending) await this.#create(nodeId, wallTime);
    await kube.patch(CLUSTER_NODES, { name }, { spec: { admission: "Approved" } });
    const appliedAt = pending?.appliedAt ?? new Date(wallTime).toISOString();
    return { name, nodeId, appliedAt, isApproved: true };
  }

  /** Lists all pending hosts. */
  async list(): Promise<readonly PendingNode[]> {
    const { items } = await this.#options.kube.list(CLUSTER_NODES, { labelSelector: PENDING_LABEL });
    return items.flatMap((node) => readPending(node) ?? []);
  }

  async #create(nodeId: NodeId, wallTime: number): Promise<void> {
    const name = nodeName(nodeId);
    const object = pendingNodeObject(name, nodeId, new Date(wallTime).toISOString());
    if (await createOnce(this.#options.kube, object))
      this.#options.logger.info("node is waiting for approval", { node: name });
  }

  async #refresh({ name, appliedAt }: PendingNode, wallTime: number): Promise<void> {
    if (wallTime - Date.parse(appliedAt) < REFRESH_MS) return;
    await this.#patch(name, { annotations: { [APPLIED_AT_ANNOTATION]: new Date(wallTime).toISOString() } });
  }

  async #patch(name: string, metadata: object): Promise<void> {
    await this.#options.kube.patch(CLUSTER_NODES, { name }, { metadata });
  }
}

/**
 * Parses a pending ClusterNode. Returns undefined if it is not pending, or was edited so that its name does not match its key.
 */
export function readPending({ metadata, spec }: ClusterNodeObject): PendingNode | undefined {
  const nodeId = NodeId.safeParse(metadata.annotations?.[NODE_ID_ANNOTATION]).data;
  if (metadata.labels?.[PENDING_LABEL] === undefined || !nodeId || nodeName(nodeId) !== metadata.name)
    return undefined;
  const appliedAt = metadata.annotations?.[APPLIED_AT_ANNOTATION] ?? new Date(0).toISOString();
  return { name: metadata.name, nodeId, appliedAt, isApproved: spec?.admission === "Approved" };
}
