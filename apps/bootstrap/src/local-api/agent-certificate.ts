import { X509Certificate } from "node:crypto";
import {
  AgentCertificateRequest,
  IssuedAgentCertificate,
  type AgentCertificateResponse,
} from "@cluster-os/api";
import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { API_URL } from "@cluster-os/kubernetes";
import type { PeerApiClient } from "../peer-api/client.ts";
import { requestWithFailover } from "../peer-api/failover.ts";
import {
  CERTIFICATE_TOPIC,
  issueFor,
  type CertificateIssuer,
} from "../server/certificates/certificate-handler.ts";
import type { View } from "../view.ts";

export interface AgentCertificateOptions {
  readonly self: NodeId;
  readonly view: View;
  readonly issuer: CertificateIssuer;
  readonly peers: PeerApiClient;
  readonly csrPem: string;
  readonly signal: AbortSignal;
}

/**
 * Gets a client certificate for this node's node-agent. A ready server requests it from the API directly. Other nodes go through the
 * ready servers, which authenticate them by their signature.
 */
export async function certificateOfAgent(
  options: AgentCertificateOptions,
): Promise<AgentCertificateResponse> {
  const { self } = options;
  const issued = await issue(options);
  return {
    ...issued,
    server: API_URL,
    nodeName: nodeName(self),
    expiresAt: Date.parse(new X509Certificate(issued.certificatePem).validTo),
  };
}

async function issue(options: AgentCertificateOptions): Promise<IssuedAgentCertificate> {
  const { self, view, issuer, peers, csrPem, signal } = options;
  if (issuer.kube()) return issueFor(issuer, self, csrPem, signal);
  const servers = view.readyServers(view.epoch.epoch).flatMap((to) => {
    const address = view.find(to)?.meshAddress;
    return address === undefined ? [] : [{ to, address }];
  });
  const body = encodeCbor(AgentCertificateRequest.parse({ csrPem }));
  const response = await requestWithFailover(peers, servers, { topic: CERTIFICATE_TOPIC, body, signal });
  return IssuedAgentCertificate.parse(decodeCbor(response));
}
