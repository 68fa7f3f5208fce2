import { writeFile } from "node:fs/promises";
import { ClusterConfiguration, SlurmCluster } from "@cluster-os/api";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { RESOURCES, resourceOfDefinition } from "@cluster-os/kube";
import type {
  Distribution,
  InitServerRequest,
  JoinCredentials,
  KubeconfigRequest,
  KubeletAccess,
  KubernetesStatus,
  KubernetesVersions,
} from "@cluster-os/kubernetes";
import { CLUSTER_NODES } from "../../src/server/kube.ts";

const CA = "-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n";
const VOLUMES = {
  ...RESOURCES.namespace,
  kind: "PersistentVolume",
  plural: "persistentvolumes",
};
const TOKEN = "abcdef.0123456789abcdef";

/**
 * A fake Kubernetes distribution. Joins complete immediately, and the only server runs a fake API server in its own process.
 * Twenty such nodes fit on a host that is too small for one kubelet, and nothing that is omitted is involved in a revocation.
 */
export class FakeKubernetes implements Distribution {
  readonly name = "kubeadm";
  readonly package = "cluster-os-kubernetes";
  readonly #kubeconfigPath: string;
  #kind: KubernetesStatus["kind"] = "none";
  #server: { readonly name: string; readonly address: string; readonly api: FakeApiServer } | undefined;

  constructor(kubeconfigPath: string) {
    this.#kubeconfigPath = kubeconfigPath;
  }

  async initServer({ nodeName, meshAddress }: InitServerRequest): Promise<void> {
    const own = [ClusterConfiguration, SlurmCluster].map((definition) => resourceOfDefinition(definition));
    const api = await FakeApiServer.start([...Object.values(RESOURCES), CLUSTER_NODES, ...own, VOLUMES]);
    this.#server = { name: nodeName, address: meshAddress, api };
    this.#kind = "server";
    await this.issueKubeconfig({ path: this.#kubeconfigPath });
  }

  joinWorker(): Promise<void> {
    this.#kind = "worker";
    return Promise.resolve();
  }

  status(): Promise<KubernetesStatus> {
    const server = this.#server;
    const own = server && {
      id: "1",
      name: server.name,
      address: server.address,
      isLearner: false,
      healthy: true,
    };
    return Promise.resolve({
      kind: this.#kind,
      kubeletActive: this.#kind !== "none",
      apiReady: this.#kind !== "none",
      etcdMembers: own ? [own] : [],
      leader: server?.name,
    });
  }

  credentials(role: "server" | "worker"): Promise<JoinCredentials> {
    if (role === "server") return Promise.reject(new Error("the fake supports only one server"));
    return Promise.resolve({ distribution: "kubeadm", role, token: TOKEN, caCertificate: CA });
  }

  versions(): Promise<KubernetesVersions> {
    const controlPlane = this.#kind === "server" ? "v0.0.0" : undefined;
    return Promise.resolve({ installed: "v0.0.0", controlPlane, kubelet: "v0.0.0" });
  }

  kubeletAccess(): Promise<KubeletAccess> {
    return Promise.resolve("good");
  }

  readmit(): Promise<void> {
    return Promise.reject(new Error("the fake has no kubelet"));
  }

  endReadmission(): Promise<void> {
    return Promise.resolve();
  }

  registerAnew(): Promise<void> {
    return Promise.resolve();
  }

  loadImages(): Promise<void> {
    return Promise.resolve();
  }

  upgrade(): Promise<void> {
    return Promise.reject(new Error("the fake cannot be upgraded"));
  }

  adminKubeconfig(): string {
    return this.#kubeconfigPath;
  }

  async issueKubeconfig({ path }: Pick<KubeconfigRequest, "path">): Promise<void> {
    const server = this.#server?.api.connection.server;
    if (server === undefined) throw new Error("a worker has no API");
    const config = {
      "current-context": "a",
      contexts: [{ name: "a", context: { cluster: "a", user: "a" } }],
      clusters: [{ name: "a", cluster: { server } }],
      users: [{ name: "a", user: { token: "none" } }],
    };
    // JSON is YAML.
    await writeFile(path, JSON.stringify(config), { mode: 0o600 });
  }

  joinServer(): Promise<void> {
    return Promise.reject(new Error("the fake supports only one server"));
  }

  promote(): Promise<void> {
    return this.joinServer();
  }

  demote(): Promise<void> {
    return this.joinServer();
  }

  withdraw(): Promise<void> {
    return this.joinServer();
  }

  snapshot(path: string): Promise<void> {
    return writeFile(path, "", { mode: 0o600 });
  }

  restore(): Promise<void> {
    return this.joinServer();
  }

  prepare = noop;
  setAside = noop;
  resume = noop;
  repair = noop;
  nameservers = () => Promise.resolve([]);
  removeMember = noop;
  removeVoter = noop;
  makeRoom = noop;
  bury = () => Promise.resolve(false);
  setServers = noop;
  certificates = () => Promise.resolve("current" as const);
  renewCertificates = noop;
  reset = noop;
  halt = noop;
}

function noop(): Promise<void> {
  return Promise.resolve();
}
