/** What `drain` reads from and does to Kubernetes and SLURM. */
import {
  ClusterNode,
  JUPYTERHUB_NAMESPACE,
  PLACEHOLDER_LABEL,
  RETIRING_LABEL,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  type ClusterNodeObject,
  type Retiring,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { when } from "@cluster-os/kube/error";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { tryApi, type ApiCall } from "../../cluster/api-call.ts";
import { deleting } from "../../cluster/api-objects.ts";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { findServer, kubectlCommand } from "../../cluster/kubectl.ts";
import { findSite, observe } from "../../cluster/site.ts";
import { waitForApi } from "../../cluster/wait-for-api.ts";
import { jobQuery, type Pod, type Work } from "./work.ts";

const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const SLURM_CLUSTERS = resourceOfDefinition<SlurmClusterObject>(SlurmCluster);
const NO_ITEMS = when(({ isNotFound }) => isNotFound, { items: [] });

export interface NodeJobs {
  readonly jobs: readonly Work[];
  /** Whether SLURM could still start a job on the node. */
  readonly isOpen: boolean;
}

/** Acts on one node from a server. */
export class DrainCluster {
  readonly node: string;
  readonly context: Context;

  constructor(node: string, context: Context) {
    this.node = node;
    this.context = context;
  }

  async voters(): Promise<readonly string[]> {
    const [seen] = await observe([await waitForApi(this.context, () => this.#server())]);
    return seen?.status?.controlPlane.voters.map(({ name }) => name) ?? [];
  }

  async nodes(): Promise<readonly ClusterNodeObject[]> {
    return (await this.#call("list the nodes", (client) => client.list(CLUSTER_NODES).catch(NO_ITEMS))).items;
  }

  slurm(): Promise<SlurmClusterObject | undefined> {
    return this.#call("read the SlurmCluster", (client) =>
      client.find(SLURM_CLUSTERS, { name: SLURM_CLUSTER_NAME }),
    );
  }

  /** The pods of JupyterHub, including notebooks, on all nodes. */
  async hubPods(): Promise<readonly Pod[]> {
    const selection = { namespace: JUPYTERHUB_NAMESPACE };
    return (
      await this.#call("list the notebooks", (client) =>
        client.list(RESOURCES.pod, selection).catch(NO_ITEMS),
      )
    ).items;
  }

  /** Queries the node's state first, so that no job can start unseen. Throws if slurmctld does not respond. */
  async jobs(nodes: readonly ClusterNodeObject[]): Promise<NodeJobs> {
    const { node } = this;
    const none = { jobs: [], isOpen: false };
    const { slurmd, view } = nodes.find(({ metadata }) => metadata.name === node)?.status?.slurm ?? {};
    if ((slurmd?.state ?? "Stopped") === "Stopped" && !view?.states.length) return none;
    const unknown = `Node ${node} not found`;
    const shown = await this.#slurm(["scontrol", "--oneliner", "show", "node", node], unknown);
    if (shown.startsWith(unknown)) return none;
    const { argv, parse } = jobQuery(this.context.rng, node);
    return {
      jobs: parse(await this.#slurm(argv)),
      isOpen: !/DRAIN|DOWN|FAIL/.test(/ State=(\S+)/.exec(shown)?.[1] ?? ""),
    };
  }

  /** Requeues a job, or stops a notebook. */
  async end({ kind, id }: Work): Promise<void> {
    if (kind === "notebook pod")
      return this.#call(`stop ${id}`, deleting(RESOURCES.pod, { name: id, namespace: JUPYTERHUB_NAMESPACE }));
    // SLURM requeues a heterogeneous job only as a whole.
    await this.#slurm(kind === "job" ? ["scontrol", "requeue", id.replace(/\+\d+$/, "")] : ["scancel", id]);
  }

  /** Writes the desired state into the ClusterNode, and returns whether it changed. The servers and the operators apply it. */
  setState(isCordoned: boolean, retiring: Retiring | undefined): Promise<boolean> {
    const name = { name: this.node };
    const patch = {
      metadata: { labels: { [RETIRING_LABEL]: retiring ?? null } },
      spec: { unschedulable: isCordoned || null },
    };
    return this.#call(`${isCordoned ? "cordon" : "uncordon"} ${this.node}`, async (client) => {
      const before = await client.get(CLUSTER_NODES, name);
      const after = await client.patch(CLUSTER_NODES, name, patch);
      return after.metadata.resourceVersion !== before.metadata.resourceVersion;
    });
  }

  async evict(): Promise<void> {
    const { node, context } = this;
    const words = [
      "drain",
      node,
      "--ignore-daemonsets",
      "--delete-emptydir-data",
      `--pod-selector=!${PLACEHOLDER_LABEL}`,
      "--timeout=300s",
    ];
    let failures = 0;
    await waitForApi(context, async () => {
      for (;;) {
        const server = await this.#server();
        const exitCode = await server.run(kubectlCommand(words));
        if (exitCode === 0) return;
        // kubectl's progress and error went to the terminal, so another request has to show whether the API is down.
        await tryApi(server, { what: `drain ${node}`, program: context.program }, (client) =>
          client.find(RESOURCES.node, { name: node }),
        );
        // kubectl also gives up if one API server closes its connection while the others respond.
        if ((failures += 1) > 1)
          throw new CommandError(`kubectl drain failed with exit code ${exitCode}; its error is shown above`);
      }
    });
  }

  async #server(): Promise<Host> {
    return findServer((await findSite(this.context)).hosts, this.context);
  }

  #call<T>(what: string, call: ApiCall<T>): Promise<T> {
    const { context } = this;
    return waitForApi(context, async () =>
      tryApi(await this.#server(), { what, program: context.program }, call),
    );
  }

  /** A failure whose output starts with `expected` is returned. */
  async #slurm(argv: readonly string[], expected?: string): Promise<string> {
    const server = await waitForApi(this.context, () => this.#server());
    const { exitCode, stdout, stderr } = await server.capture(argv);
    if (exitCode === 0 || (expected !== undefined && stdout.startsWith(expected))) return stdout;
    const reason = (stderr || stdout).trim().split("\n").at(-1) || `exit code ${exitCode}`;
    throw new CommandError(`${argv[0]} failed: ${reason}`);
  }
}
