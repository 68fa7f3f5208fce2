import { finding, type Finding } from "../catalogue.ts";
import type { CertificateFacts, HostFacts } from "../facts.ts";

const DAY_MS = 86_400_000;

/** An unreachable API is not reported while bootstrap is still waiting to set up Kubernetes. */
export function checkKubernetes({ status, cluster, api }: HostFacts): readonly Finding[] {
  const { voters } = cluster?.controlPlane ?? { voters: [] };
  const unhealthy = voters.filter(({ healthy }) => !healthy);
  const majority = Math.floor(voters.length / 2) + 1;
  const healthy = voters.length - unhealthy.length;
  const stillWrites = `etcd still has quorum with ${healthy} of ${voters.length} voters`;
  return [
    ...(api && !api.isReady && status?.kubernetes.state !== "waiting"
      ? [finding("api-unreachable", `the Kubernetes API is unreachable: ${api.response}`)]
      : []),
    ...unhealthy.map(({ name }) =>
      finding(
        "etcd-unhealthy",
        `the etcd voter ${name} is not responding`,
        healthy >= majority ? { severity: "warning", why: stillWrites } : {},
      ),
    ),
  ];
}

export function checkCertificates({ certificates, nowMs }: HostFacts): readonly Finding[] {
  return (certificates ?? []).flatMap((certificate) => {
    const { path, validFrom, validTo } = certificate;
    if (nowMs < validFrom)
      return [
        finding("certificate-invalid", `${path} is valid only from ${date(validFrom)}`, {
          why: "this node's clock is behind, or the issuer's clock was ahead",
        }),
      ];
    if (nowMs > validTo) return [finding("certificate-invalid", `${path} expired on ${date(validTo)}`)];
    return validTo - nowMs < warningMs(certificate)
      ? [finding("certificate-ending", `${path} expires on ${date(validTo)}`)]
      : [];
  });
}

/** Two weeks, or a tenth of a short lifetime. Renewal normally happens earlier than that. */
function warningMs({ validFrom, validTo }: CertificateFacts): number {
  return Math.min(14 * DAY_MS, (validTo - validFrom) / 10);
}

function date(ms: number): string {
  return new Date(ms).toISOString().slice(0, 16).replace("T", " ");
}
