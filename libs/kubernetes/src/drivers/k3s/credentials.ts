import { RESOURCES, type CertificateSigningRequest } from "@cluster-os/kube";
import { requestCertificate } from "@cluster-os/std/drivers";
import { toHex } from "@cluster-os/std";
import type { JoinCredentials } from "../../credentials.ts";
import type { KubeconfigRequest } from "../../distribution.ts";
import { K3S, K3S_BOOTSTRAP_GROUP } from "../../k3s-settings.ts";
import { secretOf } from "../../plan/k3s.ts";
import { renderKubeconfig } from "../../render/kubeconfig.ts";
import { PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { mintBootstrapToken, readServerFile } from "../kubeadm/credentials.ts";
import { openAdminClient, readAdminAccess } from "../admin-client.ts";
import { pollOn } from "../host/timeouts.ts";

export async function mintCredentials(
  context: Context,
  role: "server" | "worker",
  signal: AbortSignal,
): Promise<JoinCredentials> {
  const distribution = "k3s";
  const caCertificate = await readServerFile(context, PATHS.caCertificate);
  if (role === "server") {
    const serverToken = secretOf(await readServerFile(context, K3S.serverToken));
    const agentToken = secretOf(await readServerFile(context, K3S.agentToken));
    return { distribution, role, caCertificate, serverToken, agentToken };
  }
  const api = await openAdminClient(context.host);
  const token = await mintBootstrapToken(context, api, { role, group: K3S_BOOTSTRAP_GROUP }, signal);
  return { distribution, role, token, caCertificate };
}

const REQUESTS = RESOURCES.certificateSigningRequest;

/**
 * Issues a kubeconfig through a CertificateSigningRequest, as for node-agents, because k3s has no command for it. The private key
 * never leaves this node.
 */
export async function issueKubeconfig(
  context: Context,
  request: KubeconfigRequest,
  signal: AbortSignal,
): Promise<void> {
  const { host, rng } = context;
  const api = await openAdminClient(host);
  const { keyPem, csrPem } = requestCertificate(request);
  const name = `cluster-os-${toHex(rng.bytes(8))}`;
  await api.create(REQUESTS, signingRequest(name, csrPem, request.validityHours * 3600), { signal });
  try {
    await api.patch(
      REQUESTS,
      { name },
      { status: { conditions: [APPROVED] } },
      { subresource: "approval", signal },
    );
    const certificate = await pollOn(
      host,
      async () => (await api.get(REQUESTS, { name }, { signal })).status?.certificate,
      { what: `the certificate of ${request.commonName}`, timeoutMs: 30_000, everyMs: 200, signal },
    );
    const certificatePem = Buffer.from(certificate, "base64").toString("utf8");
    const { url, ca } = await readAdminAccess(host);
    await host.writeFile(request.path, renderKubeconfig({ url, ca, certificatePem, keyPem }), 0o600);
  } finally {
    // Without the signal, which may be aborted. If this fails, Kubernetes deletes the request later.
    await api.delete(REQUESTS, { name }).catch(() => undefined);
  }
}

const APPROVED = {
  type: "Approved",
  status: "True",
  reason: "ClusterOsServer",
  message: "requested and approved by this server",
};

function signingRequest(name: string, csrPem: string, expirationSeconds: number): CertificateSigningRequest {
  return {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name },
    spec: {
      request: Buffer.from(csrPem, "utf8").toString("base64"),
      signerName: "kubernetes.io/kube-apiserver-client",
      usages: ["client auth"],
      expirationSeconds,
    },
  };
}
