import { AsnConvert } from "@peculiar/asn1-schema";
import { CertificationRequest } from "@peculiar/asn1-csr";
import { AGENTS_GROUP, agentUser } from "@cluster-os/api";
import { nodeName, type NodeId } from "@cluster-os/identity";
import { RESOURCES, type CertificateSigningRequest, type KubeClient } from "@cluster-os/kube";
import { toHex, type Rng, type Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { PeerApiError } from "../../peer-api/protocol.ts";

const REQUESTS = RESOURCES.certificateSigningRequest;

const ORGANIZATION = "2.5.4.10";
const COMMON_NAME = "2.5.4.3";

/**
 * Rejects a certificate request whose subject is not the requesting node's own. The subject is the client's identity, and the
 * Kubernetes signer does not check it.
 */
export function checkAgentRequest(csrPem: string, from: NodeId): void {
  const subject = parseSubject(csrPem);
  const expected = [
    [ORGANIZATION, AGENTS_GROUP],
    [COMMON_NAME, agentUser(nodeName(from))],
  ];
  if (JSON.stringify(subject) !== JSON.stringify(expected)) {
    throw new PeerApiError(
      403,
      `node-agent of ${nodeName(from)} may only request a certificate for ${agentUser(nodeName(from))} in ${AGENTS_GROUP}`,
    );
  }
}

function parseSubject(csrPem: string): string[][] {
  const base64 =
    /-----BEGIN CERTIFICATE REQUEST-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE REQUEST-----/.exec(
      csrPem,
    )?.[1];
  if (base64 === undefined) throw new PeerApiError(400, "not a PKCS#10 certificate request in PEM");
  try {
    const request = AsnConvert.parse(Buffer.from(base64, "base64"), CertificationRequest);
    return [...request.certificationRequestInfo.subject].flatMap((names) =>
      [...names].map((name) => [name.type, name.value.toString()]),
    );
  } catch (cause) {
    throw new PeerApiError(400, "the certificate request cannot be parsed", { cause });
  }
}

export interface IssueOptions {
  readonly kube: KubeClient;
  readonly rng: Rng;
  readonly timeouts: Timeouts;
  readonly from: NodeId;
  readonly csrPem: string;
  /** The certificate's lifetime; Kubernetes accepts 600 s and more. */
  readonly expirationSeconds: number;
  readonly signal: AbortSignal;
}

/** Issues node-agent's client certificate through the cluster's signer. Returns it in PEM. */
export async function issueAgentCertificate(options: IssueOptions): Promise<string> {
  checkAgentRequest(options.csrPem, options.from);
  const { kube, timeouts, signal } = options;
  const created = await kube.create(REQUESTS, signingRequest(options), { signal });
  const approved = {
    type: "Approved",
    status: "True",
    reason: "ClusterOsAdmission",
    message: "approved against the admission record",
  };
  const status = { ...created.status, conditions: [approved] };
  try {
    await kube.replace(REQUESTS, { ...created, status }, { subresource: "approval", signal });
    const certificate = await waitFor(
      async () => (await kube.find(REQUESTS, created.metadata, { signal }))?.status?.certificate,
      {
        what: `the certificate of ${nodeName(options.from)}`,
        timeoutMs: timeouts.ms(20_000),
        everyMs: timeouts.ms(200),
        signal,
      },
    );
    return Buffer.from(certificate, "base64").toString("utf8");
  } finally {
    // Without the signal, which may be aborted. If this fails, Kubernetes deletes the request later.
    await kube.delete(REQUESTS, created.metadata).catch(() => undefined);
  }
}

function signingRequest({ from, rng, csrPem, expirationSeconds }: IssueOptions): CertificateSigningRequest {
  return {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name: `cluster-os-${nodeName(from)}-${toHex(rng.bytes(4))}` },
    spec: {
      request: Buffer.from(csrPem, "utf8").toString("base64"),
      signerName: "kubernetes.io/kube-apiserver-client",
      usages: ["client auth"],
      expirationSeconds,
    },
  };
}
