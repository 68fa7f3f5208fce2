import { readFile } from "node:fs/promises";
import { decodeCbor, encodeCbor, type NodeId } from "@cluster-os/identity";
import type { KubeClient } from "@cluster-os/kube";
import type { Rng, Timeouts } from "@cluster-os/std";
import { AgentCertificateRequest, type IssuedAgentCertificate } from "@cluster-os/api";
import { PeerApiError } from "../../peer-api/protocol.ts";
import { issueAgentCertificate } from "./agent-certificates.ts";

export const CERTIFICATE_TOPIC = "agent-certificate";

/** The lifetime of node-agent's client certificate. */
const CERTIFICATE_SECONDS = 3600;
const CA_PATH = "/etc/kubernetes/pki/ca.crt";

export interface CertificateIssuer {
  /** The API client; undefined unless this node is a ready server. */
  readonly kube: () => KubeClient | undefined;
  readonly rng: Rng;
  readonly timeouts: Timeouts;
}

/** Issues a certificate for the node-agent of `from`, which must already be authenticated. Runs on a server. */
export async function issueFor(
  issuer: CertificateIssuer,
  from: NodeId,
  csrPem: string,
  signal: AbortSignal,
): Promise<IssuedAgentCertificate> {
  const kube = issuer.kube();
  if (!kube) throw new PeerApiError(503, "this server is not ready yet");
  const expirationSeconds = CERTIFICATE_SECONDS;
  const certificatePem = await issueAgentCertificate({
    kube,
    rng: issuer.rng,
    timeouts: issuer.timeouts,
    from,
    csrPem,
    expirationSeconds,
    signal,
  });
  return { certificatePem, caPem: await readFile(CA_PATH, "utf8") };
}

/** Serves {@link issueFor} over the peer API, for workers. */
export function certificateHandler(issuer: CertificateIssuer) {
  return async (from: NodeId, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> => {
    const { csrPem } = AgentCertificateRequest.parse(decodeCbor(body));
    return encodeCbor(await issueFor(issuer, from, csrPem, signal));
  };
}
