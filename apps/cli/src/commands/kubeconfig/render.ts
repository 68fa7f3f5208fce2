import { API_LAN_PORT } from "@cluster-os/api";
import { stringify } from "yaml";

/** Both distributions have this name in their certificates, so any address or tunnel can lead to the API. */
export const TLS_SERVER_NAME = "kubernetes.default.svc";

export interface Endpoint {
  readonly name: string;
  readonly address: string;
}

export interface KubeconfigParts {
  readonly user: string;
  readonly namespace: string | undefined;
  readonly token: string;
  readonly expires: string;
  /** The CA's certificate in base64. */
  readonly authority: string;
  /** Each becomes a context, and the first is the current one. */
  readonly endpoints: readonly Endpoint[];
}

export function apiUrl(address: string): string {
  return `https://${address}:${API_LAN_PORT}`;
}

export function renderKubeconfig(parts: KubeconfigParts): string {
  const { user, namespace = "default", token, expires, authority, endpoints } = parts;
  const login = `${user}@cluster-os`;
  const contexts = endpoints.map(({ name }) => ({
    name: `${user}@${name}`,
    context: { cluster: name, user: login, namespace },
  }));
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": contexts[0]?.name,
    contexts,
    clusters: endpoints.map(({ name, address }) => ({
      name,
      cluster: {
        server: apiUrl(address),
        "tls-server-name": TLS_SERVER_NAME,
        "certificate-authority-data": authority,
      },
    })),
    users: [{ name: login, user: { token } }],
  };
  return `# Expires ${expires}. For a new one, run on a server: cluster-os kubeconfig --user ${user}\n${stringify(config)}`;
}
