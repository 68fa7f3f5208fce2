import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfigurationSpecSchema,
  findCondition,
  HOST_CONFIGURED_CONDITION,
  NAMESPACE,
  type ClusterConfigurationSpec,
  type ClusterNodeObject,
  type HostsReport,
} from "@cluster-os/api";
import { encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { RESOURCES, writeCondition } from "@cluster-os/kube";
import { describeError } from "@cluster-os/std";
import { parseBody, PeerApiError, type PeerHandler } from "../../peer-api/protocol.ts";
import { GatedTask, RARE_RESYNC_MS } from "../../server/gated-task.ts";
import { CLUSTER_CONFIGURATIONS, CLUSTER_NODES, FIELD_MANAGER } from "../../server/kube.ts";
import type { UpgradeCluster } from "../cluster.ts";
import { RolloutDriver } from "../driver.ts";
import { StoredState } from "../stored-state.ts";
import type { HostConfigurator } from "./configurator.ts";
import { Assignment, digestOf, HostOrder, HostProgress, HOSTS_STATE, type HostsState } from "./protocol.ts";
import { describeHosts, HOSTS, stateFor, type HostNode } from "./strategy.ts";

const ORDER_TOPIC = "hosts-order";
const ASSIGNMENT_TOPIC = "hosts-assignment";
/** How often a node that failed is queried. */
const FAILED_MS = 15_000;

type Node = HostNode & { readonly object: ClusterNodeObject; readonly assignment: Assignment };

/** `spec.hosts` on one node: the leader's orders, requests on a server, and the rollout on the leader. */
export class HostsManager {
  readonly handlers: Readonly<Record<string, PeerHandler>>;
  readonly #cluster: UpgradeCluster;
  readonly #configurator: HostConfigurator;
  readonly #driver: RolloutDriver<HostsState, HostNode, HostOrder, HostProgress>;
  readonly #task = new GatedTask(RARE_RESYNC_MS);
  /** The nodes of the leader's latest pass. Empty while `spec.hosts` is unused. */
  #nodes: readonly Node[] = [];

  constructor(cluster: UpgradeCluster, configurator: HostConfigurator) {
    const { self, view } = cluster.context;
    this.#cluster = cluster;
    this.#configurator = configurator;
    this.#driver = new RolloutDriver(HOSTS, {
      ...cluster.context,
      cluster,
      nodes: async () => this.#nodes,
      order: ({ nodeId }, order) =>
        nodeId === self
          ? configurator.order(order, async () => this.#assignmentOf(self))
          : this.#send(nodeId, order),
    });
    this.handlers = {
      [ASSIGNMENT_TOPIC]: async (from) => encodeCbor(this.#assignmentOf(from)),
      [ORDER_TOPIC]: async (from, body) => {
        if (!view.isServer(from)) throw new PeerApiError(403, "only a server can roll out spec.hosts");
        const fetch = async (): Promise<Assignment> =>
          Assignment.parse(await cluster.send(from, ASSIGNMENT_TOPIC, {}));
        return encodeCbor(await configurator.order(parseBody(ORDER_TOPIC, HostOrder, body), fetch));
      },
    };
  }

  /** Runs one pass on the leader, if the rollout is unfinished or something that it depends on has changed. */
  async lead(): Promise<void> {
    const { context, controlPlane } = this.#cluster;
    const { configuration, clusterNodes, nodes } = controlPlane.watches;
    if (context.clusterSettings.problem !== undefined) return;
    const online = this.#cluster.members().flatMap(({ name, isAlive }) => (isAlive ? name : []));
    const ofNodes = this.#nodes.length > 0 ? [online.join(), clusterNodes.revision, nodes.revision] : [];
    await this.#task.run([configuration.revision, ...ofNodes], context.clock.now(), () => this.#round());
  }

  async report(): Promise<HostsReport> {
    const seen = await this.#read(new StoredState(this.#cluster.kube, HOSTS_STATE));
    return seen ? describeHosts(seen.state, seen.nodes) : { state: "done", nodes: [] };
  }

  async retry(): Promise<HostsReport> {
    await new StoredState(this.#cluster.kube, HOSTS_STATE).change(
      (state) => state && { ...state, id: this.#newId(), failures: {}, current: undefined },
    );
    return this.report();
  }

  async check(packages: readonly string[]): Promise<{ changes: string[] }> {
    this.#cluster.controlPlane.requireKube();
    const apt = aptOf(this.#cluster.context.clusterSettings.current);
    const changes = await this.#configurator.packages.check(packages, apt).catch((error: unknown) => {
      throw new PeerApiError(400, `${describeError(error)}. Nothing was changed`);
    });
    return { changes };
  }

  /** Returns the time until the next pass is due. */
  async #round(): Promise<number | undefined> {
    const { kube } = this.#cluster;
    const store = new StoredState(kube, HOSTS_STATE);
    const seen = await this.#read(store);
    this.#nodes = seen?.nodes ?? [];
    if (!seen) return undefined;
    await this.#driver.round({ read: async () => seen.state, update: (state) => store.update(state) });
    const report = describeHosts((await store.read()) ?? seen.state, seen.nodes);
    for (const { object } of seen.nodes) await this.#publish(object, report);
    if (report.nodes.length === 0 && seen.state.spec === digestOf([]))
      await kube.delete(RESOURCES.configMap, { name: HOSTS_STATE.name, namespace: NAMESPACE });
    if (report.state === "applying") return 0;
    return report.nodes.some(({ state }) => state === "Failed") ? FAILED_MS : undefined;
  }

  /** Undefined while `spec.hosts` is unused. A missing ClusterConfiguration is about to be created again. */
  async #read(store: StoredState<HostsState>): Promise<{ state: HostsState; nodes: Node[] } | undefined> {
    const { kube, controlPlane } = this.#cluster;
    const configuration = await kube.find(CLUSTER_CONFIGURATIONS, { name: CLUSTER_CONFIGURATION_NAME });
    const spec = ClusterConfigurationSpecSchema.parse(configuration?.spec ?? {});
    const [stored, hosts] = [await store.read(), spec.hosts ?? []];
    if (!configuration || (!stored && hosts.length === 0)) return undefined;
    const objects = new Map((await kube.list(CLUSTER_NODES)).items.map((one) => [one.metadata.name, one]));
    const joined = new Set(
      (await controlPlane.watches.nodes.list(kube)).map(({ metadata }) => metadata.name),
    );
    const nodes = this.#cluster.members().flatMap((member): Node[] => {
      const object = objects.get(member.name);
      if (!object) return [];
      const entries = hosts.filter(({ nodeLabels = {} }) =>
        Object.entries(nodeLabels).every(([name, value]) => object.spec?.labels?.[name] === value),
      );
      const digest = entries.length === 0 ? "" : digestOf(entries);
      const isReady = findCondition(object.status?.conditions, "Ready")?.status === "True";
      const isAlive = member.isAlive && joined.has(member.name);
      const assignment = { digest, entries, apt: aptOf(spec) };
      return [{ ...member, version: "", isAlive, isReady, digest, object, assignment }];
    });
    return { state: stateFor(stored, digestOf(hosts), this.#newId()), nodes };
  }

  async #publish(object: ClusterNodeObject, { nodes }: HostsReport): Promise<void> {
    const { kube, context } = this.#cluster;
    const [type, { name, generation: observedGeneration = 0 }] = [HOST_CONFIGURED_CONDITION, object.metadata];
    const { state: reason, message = "" } = nodes.find((node) => node.name === name) ?? {};
    if (reason !== undefined) {
      const status = reason === "Applied" ? "True" : "False";
      const options = { writer: FIELD_MANAGER, nowIso: new Date(context.clock.wallTime()).toISOString() };
      const condition = { type, status, reason, message, observedGeneration } as const;
      await writeCondition(kube, CLUSTER_NODES, object, condition, options);
    } else if (findCondition(object.status?.conditions, type)) {
      const empty = { apiVersion: object.apiVersion, kind: object.kind, metadata: { name } };
      const options = { fieldManager: `${FIELD_MANAGER}.${type}`, force: true, subresource: "status" };
      await kube.apply(CLUSTER_NODES, { ...empty, status: { conditions: [] } }, options);
    }
  }

  #assignmentOf(nodeId: NodeId): Assignment {
    const node = this.#nodes.find((one) => one.nodeId === nodeId);
    if (node && this.#cluster.controlPlane.leads) return node.assignment;
    throw new PeerApiError(503, `this server does not roll out spec.hosts to ${nodeName(nodeId)}`);
  }

  async #send(nodeId: NodeId, order: HostOrder): Promise<HostProgress> {
    try {
      return HostProgress.parse(await this.#cluster.send(nodeId, ORDER_TOPIC, order));
    } catch (error) {
      if (!(error instanceof PeerApiError && error.status === 404)) throw error;
      return { state: "failed", what: "its version of Cluster-OS does not support spec.hosts; upgrade it" };
    }
  }

  #newId(): string {
    return String(Math.round(this.#cluster.context.clock.wallTime()));
  }
}

function aptOf({ proxy, debianUpdates: { mirror } = {} }: ClusterConfigurationSpec): Assignment["apt"] {
  return { ...(mirror !== undefined && { mirror }), ...(proxy && { proxy }) };
}
