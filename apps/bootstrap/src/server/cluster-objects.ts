import { isDeepStrictEqual } from "node:util";
import {
  agentAccessObjects,
  APPLY_ROLES_ANNOTATION,
  CLUSTER_NODE_API_VERSION,
  clusterNodeObject,
  nodeIndexObject,
  nodeLeaseObject,
  QUARANTINED_LABEL,
  setCondition,
  ZONE_LABEL,
  type ClusterNodeObject,
  type Condition,
} from "@cluster-os/api";
import { RESOURCES, when, type KubeClient, type Node } from "@cluster-os/kube";
import { podNetwork, type AddressPlan } from "@cluster-os/mesh";
import { nodeName, type NodeId } from "@cluster-os/identity";
import type { RosterEntry } from "../view.ts";
import type { Logger } from "@cluster-os/std";
import { readPending } from "./admission/pending-nodes.ts";
import { applyObject, CLUSTER_NODES, createOnce, FIELD_MANAGER } from "./kube.ts";
import type { NodeEvents } from "./node-events.ts";
import {
  isMarkedLeft,
  OWN_CONDITIONS,
  planExposure,
  planIdentity,
  planMember,
  type ConditionState,
} from "./node-conditions.ts";
import type { ServerWatches } from "./watches.ts";

export interface ClusterObjectsOptions {
  readonly kube: KubeClient;
  readonly watches: Pick<ServerWatches, "nodes" | "clusterNodes">;
  readonly events: Pick<NodeEvents, "emit">;
  readonly addressPlan: AddressPlan;
  /** Every admitted node. */
  readonly roster: () => readonly RosterEntry[];
  readonly isServer: (nodeId: NodeId) => boolean;
  readonly awaited?: (() => readonly NodeId[]) | undefined;
  /** The zone in each node's config file. */
  readonly configuredZones: () => ReadonlyMap<NodeId, string | undefined>;
  /** Revoked servers whose keys have not been replaced yet. */
  readonly exposedBy: () => readonly string[];
  /** Removes a node from Kubernetes. Idempotent. */
  readonly removeMember: (nodeName: string) => Promise<void>;
  readonly logger: Logger;
}

/**
 * Reconciles the API objects of admitted nodes: an index object, a ClusterNode, a Lease and node-agent's RBAC objects for each
 * node, the pod network of each Kubernetes Node, and the admission conditions. Only the holder of the control Lease runs it.
 */
export class ClusterObjects {
  readonly #options: ClusterObjectsOptions;
  readonly #created = new Set<NodeId>();

  constructor(options: ClusterObjectsOptions) {
    this.#options = options;
  }

  /** Clears the cached state, because another server may have held the control Lease in the meantime. */
  restart(): void {
    this.#created.clear();
  }

  /** Runs one reconcile pass. Returns the Kubernetes Nodes as listed before its changes. */
  async round(wallTime: number): Promise<readonly Node[]> {
    for (const entry of this.#options.roster()) {
      if (!this.#created.has(entry.nodeId)) await this.#createObjects(entry);
    }
    const nodes = await this.#options.watches.nodes.list(this.#options.kube);
    await this.#reconcileNodes(nodes);
    await this.#reconcileClusterNodes(wallTime);
    return nodes;
  }

  async #createObjects(entry: { readonly nodeId: NodeId; readonly index: number }): Promise<void> {
    const { kube, events, logger } = this.#options;
    const name = nodeName(entry.nodeId);
    if (await this.#isRemoved(entry)) {
      logger.info("node was removed; not creating its Kubernetes objects", {
        node: name,
        index: entry.index,
      });
    } else {
      const isNew = await createOnce(kube, clusterNodeObject(name));
      await createOnce(kube, nodeLeaseObject(name));
      // Applied, not only created: the nodes of an upgraded cluster need this version's rules.
      for (const object of agentAccessObjects(name)) await applyObject(kube, object);
      if (isNew) await events.emit(name, { kind: "admitted", index: entry.index });
      logger.info("created the node's Kubernetes objects", { node: name, index: entry.index });
    }
    this.#created.add(entry.nodeId);
  }

  /** A removed node keeps its admission record. A label on its index object prevents its objects from being recreated. */
  async #isRemoved(entry: { readonly nodeId: NodeId; readonly index: number }): Promise<boolean> {
    const { kube } = this.#options;
    // Create the index object first, so that the next admission finds the index taken.
    const index = nodeIndexObject(entry.index, entry.nodeId);
    if (await createOnce(kube, index)) return false;
    const found = await kube.find(RESOURCES.configMap, index.metadata);
    return found?.metadata.labels?.[QUARANTINED_LABEL] !== undefined;
  }

  /** Assigns a pod network to each new Kubernetes Node, and deletes the Nodes of members that have left. */
  async #reconcileNodes(nodes: readonly Node[]): Promise<void> {
    const { kube, events, roster, removeMember, logger } = this.#options;
    const entries = new Map(roster().map((entry) => [nodeName(entry.nodeId), entry]));
    for (const node of nodes) {
      const { name } = node.metadata;
      const entry = entries.get(name);
      if (entry?.hasLeft) {
        // The cache may not show the previous pass's removal yet.
        if (!(await kube.find(RESOURCES.node, { name }))) continue;
        logger.info("node has left; its pods are rescheduled", { node: name });
        await removeMember(name);
        await events.emit(name, { kind: "left" });
      } else if (entry && node.spec?.podCIDR === undefined) {
        await this.#assignPodNetwork(name, entry.index);
      }
    }
  }

  /** Sets the pod network, which is derived from the node's index. Kubernetes' own allocation is disabled (design D4). */
  async #assignPodNetwork(name: string, index: number): Promise<void> {
    const podCIDR = podNetwork(this.#options.addressPlan, index);
    const spec = { podCIDR, podCIDRs: [podCIDR] };
    const object: Node = { apiVersion: "v1", kind: "Node", metadata: { name }, spec };
    await applyObject(this.#options.kube, object);
  }

  async #reconcileClusterNodes(wallTime: number): Promise<void> {
    const { kube, watches, roster, isServer, exposedBy, configuredZones } = this.#options;
    const zones = configuredZones();
    const awaited = this.#options.awaited?.() ?? [];
    const entries = new Map(roster().map((entry) => [nodeName(entry.nodeId), entry]));
    for (const node of await watches.clusterNodes.list(kube)) {
      const { name } = node.metadata;
      const entry = entries.get(name);
      const exposure = entry && isServer(entry.nodeId) ? planExposure(exposedBy()) : undefined;
      const states: Record<string, ConditionState> = {
        Member: planMember(
          entry && {
            hasLeft: entry.isUnseen ? isMarkedLeft(node) : entry.hasLeft,
            isAwaited: awaited.includes(entry.nodeId),
          },
          readPending(node) !== undefined,
        ),
        IdentityVerified: planIdentity(entry?.nodeId, node.status?.nodeID),
        ...(exposure && { RootKeysExposed: exposure }),
      };
      const update = async (): Promise<void> => {
        await this.#writeConditions(node, states, wallTime);
        await this.#setZone(node, entry && zones.get(entry.nodeId));
        if (entry) await this.#enableRoles(node);
      };
      // The cache may still hold a deleted object.
      await update().catch(when((error) => error.isNotFound, undefined));
    }
  }

  /** Opts the node in to `spec.roles` while the list is empty. An existing list may not have been meant to take effect. */
  async #enableRoles({ metadata, spec }: ClusterNodeObject): Promise<void> {
    if (metadata.annotations?.[APPLY_ROLES_ANNOTATION] !== undefined || spec?.roles?.length) return;
    const patch = { metadata: { annotations: { [APPLY_ROLES_ANNOTATION]: "true" } } };
    await this.#options.kube.patch(CLUSTER_NODES, { name: metadata.name }, patch, {
      fieldManager: FIELD_MANAGER,
    });
  }

  /** Sets the zone label from the node's config file, unless the ClusterNode already has one. */
  async #setZone({ metadata: { name }, spec }: ClusterNodeObject, zone: string | undefined): Promise<void> {
    if (zone === undefined || spec?.labels?.[ZONE_LABEL] !== undefined) return;
    // The cache may not show a zone that an administrator has just set.
    const live = await this.#options.kube.get(CLUSTER_NODES, { name });
    if (live.spec?.labels?.[ZONE_LABEL] !== undefined) return;
    this.#options.logger.info("set the node's zone", { node: name, zone });
    const patch = { spec: { labels: { [ZONE_LABEL]: zone } } };
    // The field manager distinguishes this from an administrator's edit, which would mark the cluster as in use.
    await this.#options.kube.patch(CLUSTER_NODES, { name }, patch, { fieldManager: FIELD_MANAGER });
  }

  /** Writes bootstrap's conditions if they changed. One apply contains all of them, because an apply drops what it omits. */
  async #writeConditions(
    node: ClusterNodeObject,
    states: Readonly<Record<string, ConditionState>>,
    wallTime: number,
  ): Promise<void> {
    const before = node.status?.conditions ?? [];
    const observedGeneration = node.metadata.generation ?? 0;
    const nowIso = new Date(wallTime).toISOString();
    const after = Object.entries(states).reduce<readonly Condition[]>(
      (conditions, [type, state]) => setCondition(conditions, { type, ...state, observedGeneration }, nowIso),
      before.filter(({ type }) => type in states || !OWN_CONDITIONS.includes(type)),
    );
    if (isDeepStrictEqual(before, after)) return;
    const { name } = node.metadata;
    this.#options.logger.info("updated the node's conditions", {
      node: name,
      ...Object.fromEntries(
        Object.entries(states).map(([type, { status, reason }]) => [type, `${status} ${reason}`]),
      ),
    });
    const conditions = after.filter(({ type }) => OWN_CONDITIONS.includes(type));
    await this.#options.kube.apply(
      CLUSTER_NODES,
      {
        apiVersion: CLUSTER_NODE_API_VERSION,
        kind: "ClusterNode",
        metadata: { name },
        status: { conditions },
      },
      { fieldManager: FIELD_MANAGER, force: true, subresource: "status" },
    );
  }
}
