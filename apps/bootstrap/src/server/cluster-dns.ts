import { createHash } from "node:crypto";
import { MANAGED_BY } from "@cluster-os/api";
import { RESOURCES, when, type ConfigMap, type KubeClient } from "@cluster-os/kube";
import { upstreamNameservers, withNodeDns, type NetworkPlan, type NodeDns } from "@cluster-os/kubernetes";
import type { Logger, Timeouts } from "@cluster-os/std";
import { GatedTask } from "./gated-task.ts";
import { createOnce, FIELD_MANAGER } from "./kube.ts";
import { COREDNS, NAME_SERVERS, type ServerWatches } from "./watches.ts";

const COREDNS_PODS = { namespace: COREDNS.namespace, labelSelector: "k8s-app=kube-dns" };
const DIGEST_ANNOTATION = "cluster-os.dev/corefile";

const CHECK_MS = 8_000;

export interface ClusterDnsOptions {
  readonly kube: KubeClient;
  readonly watches: Pick<ServerWatches, "nameServers" | "coredns">;
  /** This server's node name. */
  readonly self: string;
  readonly addressPlan: NetworkPlan;
  /** This server's name servers. */
  readonly nameservers: () => Promise<readonly string[]>;
  /** Names of the servers whose name servers are used, in a stable order. CoreDNS runs on these. */
  readonly servers: () => readonly string[];
  readonly nodes: () => NodeDns["nodes"];
  /** Changes whenever `servers` or `nodes` may have. */
  readonly revision: () => readonly unknown[];
  readonly timeouts: Timeouts;
  readonly logger: Logger;
}

/**
 * Keeps node names and upstream name servers in CoreDNS's configuration, which CoreDNS reloads without a restart. Every server
 * reports its own name servers, and the leader writes the configuration.
 */
export class ClusterDns {
  readonly #options: ClusterDnsOptions;
  readonly #configuring = new GatedTask();
  #checkedAt = -Infinity;
  /** Digest of a Corefile that was written, until the pods have been annotated with it. */
  #unannounced: string | undefined;

  constructor(options: ClusterDnsOptions) {
    this.#options = options;
  }

  async round(now: number, isLeader: boolean): Promise<void> {
    // One pass after the write, so that the kubelets' caches have the new ConfigMap.
    if (this.#unannounced !== undefined) await this.#announce(this.#unannounced);
    if (now - this.#checkedAt < this.#options.timeouts.ms(CHECK_MS)) return;
    this.#checkedAt = now;
    const reports = await this.#report();
    if (!isLeader) return;
    const { watches, revision } = this.#options;
    const inputs = [JSON.stringify(reports), watches.coredns.revision, ...revision()];
    await this.#configuring.run(inputs, now, () => this.#configure(reports));
  }

  /** Returns the reports of all servers. */
  async #report(): Promise<NonNullable<ConfigMap["data"]>> {
    const { kube, watches, self, addressPlan, nameservers, logger } = this.#options;
    const found = await nameservers();
    const usable = upstreamNameservers(found, addressPlan);
    const data = { [self]: usable.join(" ") };
    const present = await watches.nameServers.find(kube);
    if (present?.data !== undefined && present.data[self] === data[self]) return present.data;
    if (!present) {
      const metadata = { ...NAME_SERVERS, labels: MANAGED_BY };
      await createOnce(kube, { apiVersion: "v1", kind: "ConfigMap", metadata });
    }
    const written = await kube.patch(
      RESOURCES.configMap,
      NAME_SERVERS,
      { data },
      { fieldManager: FIELD_MANAGER },
    );
    if (usable.length > 0) logger.info("reported this node's name servers", { nameservers: usable });
    else logger.warn("this node has no IPv4 name server that pods can use for outside names", { found });
    return written.data ?? data;
  }

  async #configure(reports: NonNullable<ConfigMap["data"]>): Promise<void> {
    const { kube, watches, addressPlan, servers, nodes, logger } = this.#options;
    const present = await watches.coredns.find(kube);
    const before = present?.data?.["Corefile"];
    if (!present || before === undefined) return;
    const reported = servers().flatMap((name) => reports[name]?.split(" ") ?? []);
    const dns = { nodes: nodes(), nameservers: upstreamNameservers(reported, addressPlan) };
    const Corefile = withNodeDns(before, dns, this.#options.timeouts);
    if (Corefile === before) return;
    const next = { ...present, data: { ...present.data, Corefile } };
    await kube.replace(RESOURCES.configMap, next);
    this.#unannounced = createHash("sha256").update(Corefile).digest("hex").slice(0, 16);
    logger.info("updated the cluster's DNS", { nameservers: dns.nameservers, nodes: dns.nodes.length });
  }

  /** A kubelet refreshes a pod's ConfigMap volume when the pod changes, and otherwise only every 60 to 90 s. */
  async #announce(digest: string): Promise<void> {
    const { kube } = this.#options;
    this.#unannounced = undefined;
    const patch = { metadata: { annotations: { [DIGEST_ANNOTATION]: digest } } };
    for (const { metadata } of (await kube.list(RESOURCES.pod, COREDNS_PODS)).items) {
      await kube
        .patch(RESOURCES.pod, metadata, patch, { fieldManager: FIELD_MANAGER })
        .catch(when<unknown>((error) => error.isNotFound, undefined));
    }
  }
}
