import { connectionFromKubeconfig, KubeClient } from "@cluster-os/kube";

/** Like the CLI's client, it makes the API reject unknown fields. */
class StrictClient extends KubeClient {
  override request<T>(...[operation, call, ...rest]: Parameters<KubeClient["request"]>): Promise<T> {
    const fieldValidation = ["POST", "PUT"].includes(call.method) ? "Strict" : undefined;
    return super.request(operation, { ...call, query: { ...call.query, fieldValidation } }, ...rest);
  }
}

export async function strictClient(kubeconfig: string): Promise<KubeClient> {
  return new StrictClient(await connectionFromKubeconfig(kubeconfig), { timeoutMs: 120_000 });
}
