import { API_URL } from "../settings.ts";
import { yamlDocuments } from "./document.ts";

/** Renders kubeadm's discovery kubeconfig for a join: the local balancer and the cluster's CA. */
export function renderDiscoveryKubeconfig(caCertificate: string): string {
  return yamlDocuments({
    apiVersion: "v1",
    kind: "Config",
    clusters: [
      {
        // kubeadm uses an unnamed cluster without a context. A context would need a user.
        name: "",
        cluster: {
          server: API_URL,
          "certificate-authority-data": Buffer.from(caCertificate, "utf8").toString("base64"),
        },
      },
    ],
    contexts: [],
    users: [],
  });
}

/** Renders the kubeconfig with which a kubelet requests a certificate through the local balancer. It contains a secret token. */
export function renderBootstrapKubeconfig(caCertificate: string, token: string): string {
  return yamlDocuments({
    apiVersion: "v1",
    kind: "Config",
    clusters: [
      {
        name: "cluster-os",
        cluster: {
          server: API_URL,
          "certificate-authority-data": Buffer.from(caCertificate, "utf8").toString("base64"),
        },
      },
    ],
    users: [{ name: "kubelet-bootstrap", user: { token } }],
    contexts: [{ name: "bootstrap", context: { cluster: "cluster-os", user: "kubelet-bootstrap" } }],
    "current-context": "bootstrap",
  });
}
