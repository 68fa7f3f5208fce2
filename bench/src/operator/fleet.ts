import {
  AGENT_LEASE_SECONDS,
  agentLeaseName,
  CLUSTER_NODE_API_VERSION,
  ClusterNode,
  NAMESPACE,
  type ClusterNodeObject,
  type ClusterNodeStatus,
} from "@cluster-os/api";
import { type KubeClient, KubeError, microTime, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { delay } from "@cluster-os/std/drivers";
import { nodeConditions, type FakeNode } from "./fleet-objects.ts";

export const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);

/** node-agent's renewal interval (a third of its Lease duration), and the kubelet's status interval for an unchanged Node. */
const HEARTBEAT_MS = 5000;
const KUBELET_MS = 300_000;
/** The number of concurrent requests that gives the best throughput from an API server on two cores. */
const CONCURRENCY = 16;

/** Simulates bootstrap, node-agent and the kubelet of every node, and an administrator who edits specs. */
export class Fleet {
  readonly #client: KubeClient;
  readonly #nodes: readonly FakeNode[];
  readonly #firstRenewedAt = new Map<string, number>();
  readonly #renewedAt = new Map<string, number>();
  #abort: AbortController | undefined;
  #loops: Promise<unknown> = Promise.resolve();
  #renewals = 0;
  #failures = 0;
  #longestGapMs = 0;

  constructor(client: KubeClient, nodes: readonly FakeNode[]) {
    this.#client = client;
    this.#nodes = nodes;
  }

  get names(): readonly string[] {
    return this.#nodes.map(({ name }) => name);
  }

  /** The successful renewals, the failed requests, and the longest time between two renewals of one Lease. */
  get heartbeats() {
    return { renewals: this.#renewals, failures: this.#failures, longestGapMs: this.#longestGapMs };
  }

  /** When each Lease was first renewed after {@link startHeartbeats}, in milliseconds of performance.now(). */
  get firstRenewedAt(): ReadonlyMap<string, number> {
    return this.#firstRenewedAt;
  }

  /** When each Lease was last renewed, in milliseconds of performance.now(). */
  get renewedAt(): ReadonlyMap<string, number> {
    return this.#renewedAt;
  }

  async create(): Promise<void> {
    await inParallel(
      this.#nodes,
      async ({ name, clusterNode, lease, node, agentStatus, bootstrapStatus }) => {
        const client = this.#client;
        await withRetryAfter(() => client.create(CLUSTER_NODES, clusterNode));
        await withRetryAfter(() => client.create(RESOURCES.lease, lease));
        await withRetryAfter(() => client.create(RESOURCES.node, node));
        await withRetryAfter(() => this.#report(name, bootstrapStatus, "cluster-os-bootstrap"));
        await withRetryAfter(() => this.#report(name, agentStatus, "cluster-os-node-agent"));
      },
    );
  }

  /** Starts the Lease renewals and the kubelets' status updates, spread evenly over their intervals. */
  startHeartbeats(): void {
    const abort = (this.#abort = new AbortController());
    const count = this.#nodes.length;
    this.#longestGapMs = 0;
    this.#renewedAt.clear();
    this.#firstRenewedAt.clear();
    this.#loops = Promise.all(
      this.#nodes.flatMap(({ name }, position) => [
        repeat(HEARTBEAT_MS, (HEARTBEAT_MS * position) / count, () => this.#renew(name), abort.signal),
        repeat(KUBELET_MS, (KUBELET_MS * position) / count, () => this.#reportNode(name), abort.signal),
      ]),
    );
  }

  /** Stops all heartbeats, as in a network outage. Resolves when no renewal is in flight. */
  async stopHeartbeats(): Promise<void> {
    this.#abort?.abort();
    await this.#loops;
  }

  /** Sets a label in every spec, at up to `perSecond` writes per second. Returns the start time of each write. */
  async label(name: string, value: string, perSecond: number): Promise<ReadonlyMap<string, number>> {
    const startedAt = performance.now();
    const sentAt = new Map<string, number>();
    await inParallel([...this.#nodes.entries()], async ([position, node]) => {
      await delay(Math.max(0, startedAt + (position / perSecond) * 1000 - performance.now()));
      sentAt.set(node.name, performance.now());
      const patch = { spec: { labels: { [name]: value } } };
      await withRetryAfter(() => this.#client.patch(CLUSTER_NODES, { name: node.name }, patch));
    });
    return sentAt;
  }

  async #renew(name: string): Promise<void> {
    const lease = { name: agentLeaseName(name), namespace: NAMESPACE };
    const renewTime = microTime(Date.now());
    const spec = { holderIdentity: name, leaseDurationSeconds: AGENT_LEASE_SECONDS, renewTime };
    await this.#client.patch(RESOURCES.lease, lease, { spec }, { timeoutMs: 4000 }).then(
      () => {
        const now = performance.now();
        this.#longestGapMs = Math.max(this.#longestGapMs, now - (this.#renewedAt.get(name) ?? now));
        if (!this.#firstRenewedAt.has(name)) this.#firstRenewedAt.set(name, now);
        this.#renewedAt.set(name, now);
        this.#renewals += 1;
      },
      () => void (this.#failures += 1),
    );
  }

  async #reportNode(name: string): Promise<void> {
    const status = { conditions: nodeConditions(new Date().toISOString().replace(/\.\d+Z$/, "Z")) };
    const options = { subresource: "status" };
    await this.#client
      .patch(RESOURCES.node, { name }, { status }, options)
      .catch(() => void (this.#failures += 1));
  }

  async #report(name: string, status: ClusterNodeStatus, fieldManager: string): Promise<void> {
    const object = {
      apiVersion: CLUSTER_NODE_API_VERSION,
      kind: ClusterNode.kind,
      metadata: { name },
      status,
    };
    const options = { fieldManager, force: true, subresource: "status" };
    await this.#client.apply(CLUSTER_NODES, object, options);
  }
}

/** Calls `action` after `firstMs` and then every `everyMs`, until `signal` is aborted. Calls never overlap. */
async function repeat(
  everyMs: number,
  firstMs: number,
  action: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  for (let waitMs = firstMs; ;) {
    await delay(waitMs, signal).catch(() => {});
    if (signal.aborted) return;
    const startedAt = performance.now();
    await action();
    waitMs = Math.max(0, startedAt + everyMs - performance.now());
  }
}

/** Retries as long as the API server responds with Retry-After, as kubectl does. */
async function withRetryAfter<T>(action: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof KubeError) || error.retryAfterMs === undefined) throw error;
      await delay(error.retryAfterMs);
    }
  }
}

async function inParallel<T>(items: readonly T[], action: (item: T) => Promise<void>): Promise<void> {
  const rest = items[Symbol.iterator]();
  const work = async (): Promise<void> => {
    for (const item of rest) await action(item);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
}
