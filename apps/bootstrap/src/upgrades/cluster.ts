import type { AuditEvent } from "@cluster-os/admission";
import {
  mayStop,
  PLACEHOLDER_LABEL,
  SHARED_FILESYSTEM_NAME,
  SharedFilesystem,
  type SharedFilesystemObject,
  type StorageDecision,
} from "@cluster-os/api";
import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { resourceOfDefinition, RESOURCES, type KubeClient } from "@cluster-os/kube";
import { execa } from "execa";
import type { z } from "zod";
import type { Holder } from "../files/fetching.ts";
import { namedMembers, unreadyServers } from "../kubernetes/observe.ts";
import { controlPlaneProblem } from "../kubernetes/renewal.ts";
import type { ModuleContext } from "../module.ts";
import { parseBody, PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { openKube } from "../server/kube.ts";
import type { RolloutNode } from "./nodes.ts";

/** How long another node has to respond. */
const RESPONSE_TIMEOUT_MS = 10_000;
/** Marks a cordon as the rollout's own. */
const CORDON_ANNOTATION = "cluster-os.dev/cordoned-for-upgrade";

/** What every rollout needs from the cluster: its nodes, their health, and ways to drain them and send them orders. */
export class UpgradeCluster {
  readonly context: ModuleContext;
  readonly controlPlane: ControlPlane;

  constructor(context: ModuleContext, controlPlane: ControlPlane) {
    this.context = context;
    this.controlPlane = controlPlane;
  }

  /** Throws a PeerApiError unless this node is a ready server. */
  get kube(): KubeClient {
    return this.controlPlane.requireKube();
  }

  readonly deadline = (signal?: AbortSignal): AbortSignal =>
    this.context.timeouts.signal(RESPONSE_TIMEOUT_MS, signal);

  readonly pause = (): string | undefined => this.controlPlane.autopilot?.pause;

  /** Describes a problem with etcd or an API server; undefined while all are healthy. `among` names the API servers that count. */
  readonly controlPlaneProblem = async (
    signal = this.deadline(),
    among?: readonly string[],
  ): Promise<string | undefined> => {
    const { distribution, view, self } = this.context;
    const unready = unreadyServers(view, self).filter((name) => among?.includes(name) ?? true);
    return controlPlaneProblem(await namedMembers(distribution, view, signal), unready);
  };

  readonly holders = (names: readonly string[]): readonly Holder[] =>
    this.context.view
      .members()
      .filter(({ member: { nodeId, name } }) => nodeId !== this.context.self && names.includes(name))
      .map(({ member: { nodeId, name }, meshAddress }) => ({ nodeId, name, address: meshAddress }));

  /** Lists the roster, which also has the nodes from which this process has not received gossip yet. */
  members(): readonly Omit<RolloutNode, "version">[] {
    const { view } = this.context;
    const gossiped = new Map(view.members().map(({ member }) => [member.nodeId, member.status]));
    return view.roster().map(({ nodeId, index }) => ({
      nodeId,
      name: nodeName(nodeId),
      index,
      role: view.isServer(nodeId) ? "server" : "worker",
      isAlive: ["alive", "suspect"].includes(gossiped.get(nodeId) ?? ""),
    }));
  }

  /** The names of the nodes of each architecture, including those that are offline. */
  async architectures(): Promise<ReadonlyMap<string, readonly string[]>> {
    const members = new Set(this.members().map(({ name }) => name));
    const names = new Map<string, string[]>();
    for (const { metadata, status } of (await this.kube.list(RESOURCES.node)).items) {
      const architecture = status?.nodeInfo?.architecture;
      if (architecture && members.has(metadata.name))
        names.set(architecture, [...(names.get(architecture) ?? []), metadata.name]);
    }
    return names;
  }

  async send(to: NodeId, topic: string, message: object, signal?: AbortSignal): Promise<unknown> {
    const { view, peers } = this.context;
    const address = view.find(to)?.meshAddress;
    if (address === undefined) throw new Error(`${nodeName(to)} is not a member`);
    const body = encodeCbor(message);
    return decodeCbor(await peers.request({ to, address, topic, body, signal: this.deadline(signal) }));
  }

  /** Appends an event to the audit log, if the log is writable. Idempotent. */
  record(event: AuditEvent): Promise<void> {
    return this.controlPlane.record(event, { by: "upgrade" });
  }

  /** Takes or renews the lock for changes of the control plane. */
  async lock({ nodeId }: RolloutNode): Promise<boolean> {
    return (await this.controlPlane.slot?.tryTake(nodeId)) === true;
  }

  async unlock({ nodeId }: RolloutNode): Promise<void> {
    await this.controlPlane.slot?.release(nodeId);
  }

  /**
   * A cordon of the Node also drains it in SLURM. Unlike one of the ClusterNode, it can be lifted while no operator runs. An
   * administrator's cordon stays in place.
   */
  async setCordon(name: string, isCordoned: boolean): Promise<void> {
    const node = await this.kube.find(RESOURCES.node, { name });
    if (!node) return;
    const isOwn = node.metadata.annotations?.[CORDON_ANNOTATION] !== undefined;
    if (isCordoned ? node.spec?.unschedulable : !isOwn) return;
    const metadata = { annotations: { [CORDON_ANNOTATION]: isCordoned ? "true" : null } };
    const spec = { unschedulable: isCordoned || null };
    await this.kube.patch(RESOURCES.node, { name }, { metadata, spec });
  }

  /** Like `cluster-os drain`, it respects disruption budgets and keeps pods without a controller. Returns why pods remain. */
  async evict(name: string): Promise<string | undefined> {
    const { distribution, timeouts } = this.context;
    const kubectl = execa({ reject: false, timeout: timeouts.ms(60_000) });
    const { failed, stderr } =
      await kubectl`kubectl --kubeconfig=${distribution.adminKubeconfig()} --cache-dir=
      drain ${name} --ignore-daemonsets --delete-emptydir-data --pod-selector=!${PLACEHOLDER_LABEL}
      --timeout=${timeouts.seconds(8)}s`;
    return failed ? stderr.trim().split("\n").at(-1)?.slice(0, 300) || "kubectl drain failed" : undefined;
  }

  /** Returns whether shared storage can do without a node. */
  async storage(): Promise<(node: string) => StorageDecision> {
    const filesystem = await this.#filesystem();
    return (node) => mayStop(filesystem, node, this.context.clock.wallTime());
  }

  /** The names of the nodes with a Ceph monitor. */
  async monitors(): Promise<readonly string[]> {
    const nodes = (await this.#filesystem())?.status?.nodes ?? [];
    return nodes.flatMap(({ name, monitor }) => (monitor ? name : []));
  }

  async #filesystem(): Promise<SharedFilesystemObject | undefined> {
    using admin = await openKube(this.context.distribution.adminKubeconfig(), this.context.timeouts);
    const resource = resourceOfDefinition<SharedFilesystemObject>(SharedFilesystem);
    return await admin.find(resource, { name: SHARED_FILESYSTEM_NAME });
  }
}

/** Serves a topic's orders, which only servers may send. */
export function orderHandlers<T>(
  topic: string,
  schema: z.ZodType<T>,
  isServer: (nodeId: NodeId) => boolean,
  follow: (order: T) => Promise<object>,
): Readonly<Record<string, PeerHandler>> {
  return {
    [topic]: async (from, body) => {
      if (!isServer(from))
        throw new PeerApiError(403, "only a server can start an upgrade; run the command on a server");
      return encodeCbor(await follow(parseBody(topic, schema, body)));
    },
  };
}
