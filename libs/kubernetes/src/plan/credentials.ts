import type {
  JoinCredentials,
  K3sServerCredentials,
  KubeadmServerCredentials,
  WorkerCredentials,
} from "../credentials.ts";
import { KubernetesError } from "../errors.ts";

interface Join {
  readonly nodeName: string;
  readonly credentials: JoinCredentials;
}

/** Returns the worker credentials. Throws if they are for another distribution or role. */
export function workerCredentials(
  { nodeName, credentials }: Join,
  distribution: WorkerCredentials["distribution"],
): WorkerCredentials {
  requireDistribution(nodeName, credentials, distribution);
  if (credentials.role === "worker") return credentials;
  throw new KubernetesError(`${nodeName} has a server's credentials, but its role is worker`);
}

export function kubeadmServerCredentials({ nodeName, credentials }: Join): KubeadmServerCredentials {
  requireDistribution(nodeName, credentials, "kubeadm");
  if (credentials.role === "server" && credentials.distribution === "kubeadm") return credentials;
  throw new KubernetesError(`${nodeName} has a worker's credentials, but its role is server`);
}

export function k3sServerCredentials({ nodeName, credentials }: Join): K3sServerCredentials {
  requireDistribution(nodeName, credentials, "k3s");
  if (credentials.role === "server" && credentials.distribution === "k3s") return credentials;
  throw new KubernetesError(`${nodeName} has a worker's credentials, but its role is server`);
}

function requireDistribution(nodeName: string, credentials: JoinCredentials, own: "kubeadm" | "k3s"): void {
  if (credentials.distribution === own) return;
  throw new KubernetesError(
    `this cluster runs ${credentials.distribution}, and ${nodeName} has ${own}: install ` +
      `${credentials.distribution === "k3s" ? "cluster-os-k3s" : "cluster-os-kubernetes"} instead, or set ` +
      `"kubernetes: ${credentials.distribution}" in cluster-os.yaml`,
  );
}
