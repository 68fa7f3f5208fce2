import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SlurmConfig, SlurmLease } from "@cluster-os/api";
import { Notifier } from "@cluster-os/reconcile";
import { waitFor } from "@cluster-os/std/drivers";
import type { Renewal } from "../../../src/roles/slurm/objects.ts";
import { configOf, lease, apiObjects } from "../fixtures.ts";
import { Authority } from "./authority.ts";
import { SimulatedNode } from "./simulated-node.ts";

const TIMEOUT_MS = 40_000;

/** Nodes on loopback addresses, and an API with one Lease. The test acts as the operator. */
export class Cluster implements AsyncDisposable {
  readonly nodes: ReadonlyMap<string, SimulatedNode>;
  readonly #directory: string;
  readonly #changes = new Notifier();
  #lease: SlurmLease;
  #config = configOf("ClusterName=cluster\n");
  /** The API accepts no writes and sends no events. */
  isApiDown = false;

  constructor(directory: string, simulatedNodes: ReadonlyMap<string, SimulatedNode>) {
    this.#directory = directory;
    this.nodes = simulatedNodes;
    this.#lease = lease({ epoch: 1, replicas: [...simulatedNodes.keys()], mayFound: true });
  }

  get lease(): SlurmLease {
    return this.#lease;
  }

  set lease(next: SlurmLease) {
    this.#lease = next;
    this.#changes.notify();
  }

  /** The desired configuration. */
  get config(): SlurmConfig {
    return this.#config;
  }

  set config(next: SlurmConfig) {
    this.#config = next;
    this.#changes.notify();
  }

  /** The first `replicaCount` nodes have replicas, and the first one is the controller. */
  static async open(names: readonly string[], replicaCount = names.length): Promise<Cluster> {
    const directory = await mkdtemp(join(tmpdir(), "cluster-os-slurm-"));
    using authority = new Authority();
    const addresses = new Map(names.map((name, at) => [name, `127.0.0.${21 + at}`]));
    const port = await freePort([...addresses.values()]);
    const simulatedNodes = new Map<string, SimulatedNode>();
    const cluster = new Cluster(directory, simulatedNodes);
    for (const [name, address] of addresses) {
      const node = new SimulatedNode({
        name,
        address,
        port,
        directory: join(directory, name),
        credentials: authority.issue(name),
        meshAddressOf: (other) => addresses.get(other),
        kubeOf: (of) => cluster.#kubeOf(of),
      });
      simulatedNodes.set(name, node);
    }
    const replicas = names.slice(0, replicaCount);
    cluster.lease = lease({ epoch: 1, holder: names[0] ?? "", replicas, mayFound: true });
    for (const node of simulatedNodes.values()) node.startAgent();
    return cluster;
  }

  of(name: string): SimulatedNode {
    return this.nodes.get(name) as SimulatedNode;
  }

  /** Elects another controller, as the operator does. */
  elect(holder: string): void {
    const { replicas, epoch } = this.lease;
    this.lease = lease({ epoch: epoch + 1, holder, replicas });
  }

  updateLease(changes: Partial<SlurmLease>): void {
    this.lease = { ...this.lease, ...changes };
  }

  until(what: string, check: () => boolean | Promise<boolean>): Promise<true> {
    return waitFor(async () => (await check()) || undefined, { what, timeoutMs: TIMEOUT_MS, everyMs: 20 });
  }

  runs(name: string): Promise<true> {
    return this.until(`slurmctld on ${name}`, () => this.of(name).slurmctld !== undefined);
  }

  /** Resolves when a majority has everything that slurmctld has written. */
  async saved(name: string): Promise<void> {
    await this.of(name).agent?.state.save(AbortSignal.timeout(TIMEOUT_MS));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.nodes.values()) await node.stopAgent();
    await rm(this.#directory, { recursive: true });
  }

  #kubeOf(name: string) {
    const settings = { cpus: 2, memoryMib: 1000, features: [] };
    const nodes = Object.fromEntries([...this.nodes.keys()].map((one) => [one, settings]));
    return {
      changed: this.#changes.trigger,
      seen: () => apiObjects({ lease: this.lease, config: { ...this.config, nodes } }),
      renewController: async ({ leaseSeconds }: Renewal): Promise<void> => {
        if (this.isApiDown) throw new Error("connection refused");
        if (this.lease.holder !== name) throw new Error("another writer changed the Lease");
        if (leaseSeconds !== "release") {
          this.lease = { ...this.lease, leaseSeconds };
          return;
        }
        const { holder: _, ...rest } = this.lease;
        this.lease = rest;
      },
    };
  }
}

/** A port that is free at this moment on all of these. */
async function freePort(hosts: readonly string[]): Promise<number> {
  const listen = async (host: string, port: number) => {
    const server = createServer();
    await new Promise<void>((resolve, reject) => server.once("error", reject).listen(port, host, resolve));
    return server;
  };
  const [first = "127.0.0.1", ...others] = hosts;
  const server = await listen(first, 0);
  const { port } = server.address() as AddressInfo;
  const servers = [server, ...(await Promise.all(others.map((host) => listen(host, port))))];
  await Promise.all(servers.map((one) => new Promise((resolve) => one.close(resolve))));
  return port;
}
