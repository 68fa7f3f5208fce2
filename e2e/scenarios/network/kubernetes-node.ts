import { kubectlJson } from "../../support/cluster-os.ts";

export interface KubernetesNode {
  readonly metadata: { readonly uid: string; readonly labels: Readonly<Record<string, string>> };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

export function kubernetesNode(name: string): Promise<KubernetesNode> {
  return kubectlJson("get", "node", name);
}

export async function isNodeReady(name: string): Promise<boolean> {
  const { conditions = [] } = (await kubernetesNode(name)).status;
  return conditions.some(({ type, status }) => type === "Ready" && status === "True");
}

/** When the node's kubelet last renewed its Lease, in milliseconds since 1970. Lab machines share the host's clock. */
export async function lastHeartbeat(name: string): Promise<number> {
  const get = ["get", "lease", name, "--namespace=kube-node-lease"];
  return Date.parse((await kubectlJson<{ spec: { renewTime: string } }>(...get)).spec.renewTime);
}
