/** The operator and helm use the same credentials. */
import { writeFile } from "node:fs/promises";
import type { RequestOptions } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection } from "@cluster-os/kube";

const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

/** Reads a kubeconfig as kubectl does, including credential plugins. Pods never load the large client. */
export async function connectByKubeconfig(path: string): Promise<Connection> {
  const { KubeConfig } = await import("@kubernetes/client-node");
  const config = new KubeConfig();
  config.loadFromFile(path);
  const cluster = config.getCurrentCluster();
  if (!cluster) throw new Error(`${path} has no current context; set one with kubectl config use-context`);
  const authenticate = async (): Promise<RequestOptions> => {
    const options: RequestOptions = {};
    await config.applyToHTTPSOptions(options);
    return options;
  };
  const token = async (): Promise<string> => {
    const headers = (await authenticate()).headers as Record<string, string> | undefined;
    return headers?.["Authorization"]?.replace(/^Bearer /, "") ?? "";
  };
  const { ca, cert, key } = await authenticate();
  const pem = (value: unknown): string => (value as Buffer | string).toString();
  return {
    server: cluster.server,
    serverName: cluster.tlsServerName,
    ca: ca === undefined ? undefined : pem(ca),
    credentials: cert && key ? { cert: pem(cert), key: pem(key) } : { token },
  };
}

/** Writes a kubeconfig for helm in a pod, and returns its path. It names the token's file and holds no secret. */
export async function writePodKubeconfig({ server, serverName }: Connection): Promise<string> {
  const path = join(tmpdir(), "kubeconfig.json");
  const cluster = {
    server,
    "tls-server-name": serverName,
    "certificate-authority": `${SERVICE_ACCOUNT}/ca.crt`,
  };
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": "pod",
    contexts: [{ name: "pod", context: { cluster: "pod", user: "pod" } }],
    clusters: [{ name: "pod", cluster }],
    users: [{ name: "pod", user: { tokenFile: `${SERVICE_ACCOUNT}/token` } }],
  };
  await writeFile(path, JSON.stringify(config), { mode: 0o600 });
  return path;
}
