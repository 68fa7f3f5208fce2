import { X509Certificate } from "node:crypto";
import {
  CERTIFICATE_READY_CONDITION,
  FRONT_DOOR_CA_SECRET,
  FRONT_DOOR_HOST,
  FRONT_DOOR_URL,
  JUPYTERHUB_NAMESPACE,
  NAMESPACE,
  type CertifiedKey,
  type FrontDoorSpec,
  type JupyterTls,
} from "@cluster-os/api";
import { DAY_MS, isAuthority, renewCertificate } from "./authority.ts";
import type { FrontDoorCondition } from "./report.ts";
import { checkSiteCertificate, covers, type SiteProblem } from "./site-certificate.ts";

const WARN_BEFORE_MS = 14 * DAY_MS;

const MISSING: SiteProblem = {
  reason: "SecretMissing",
  problem: "it does not exist; create it with `kubectl create secret tls`",
};

export interface CertificateFacts {
  readonly authority: CertifiedKey;
  readonly tls: JupyterTls | undefined;
  /** The content of the Secret that `tls` names, if it exists. */
  readonly siteSecret: CertifiedKey | undefined;
  readonly published: FrontDoorSpec | undefined;
  readonly addresses: readonly string[];
  readonly nowMs: number;
}

export interface CertificatePlan extends Pick<FrontDoorSpec, "url" | "cluster" | "site"> {
  readonly condition: FrontDoorCondition;
}

/** Chooses what the front doors serve. A wrong Secret never takes a working certificate away. */
export function planCertificates(facts: CertificateFacts): CertificatePlan {
  const { authority, tls, published, addresses, nowMs } = facts;
  const { site, condition: siteCondition } = tls
    ? planSite(tls, facts)
    : { site: undefined, condition: undefined };
  const url = tls && site ? `https://${tls.hostname}` : FRONT_DOOR_URL;
  const base = { url, ...(site && { site }) };
  if (site && siteCondition && covers(site.certificate, FRONT_DOOR_HOST))
    return { ...base, condition: siteCondition };
  if (!isAuthority(authority)) {
    const message = `Secret ${NAMESPACE}/${FRONT_DOOR_CA_SECRET} is damaged, so no certificate can be issued; restore it, or delete it to get a new CA that users must import again`;
    const cluster = published?.cluster;
    return { ...base, ...(cluster && { cluster }), condition: condition("False", "InvalidCA", message) };
  }
  const { certificate, key } = renewCertificate(authority, published?.cluster, addresses, nowMs);
  const ca = new X509Certificate(authority.certificate);
  const message = `The cluster's CA issued the certificate for ${FRONT_DOOR_HOST} and the nodes' private addresses`;
  return {
    ...base,
    cluster: { certificate, key, ca: ca.toString(), caFingerprint: ca.fingerprint256 },
    condition: siteCondition ?? condition("True", "ClusterCA", message),
  };
}

function planSite(
  { secretName, hostname, userDomains }: JupyterTls,
  { siteSecret, published, nowMs }: CertificateFacts,
): { readonly site: CertifiedKey | undefined; readonly condition: FrontDoorCondition } {
  const secret = `Secret ${JUPYTERHUB_NAMESPACE}/${secretName}`;
  const checked = siteSecret ? checkSiteCertificate(siteSecret, hostname, nowMs) : MISSING;
  if ("pair" in checked) {
    if (userDomains === true && !covers(checked.pair.certificate, `any-user.${hostname}`)) {
      const problem = `${secret}: the certificate does not cover *.${hostname}, so browsers reject users' servers; add that name, or remove spec.tls.userDomains`;
      return { site: checked.pair, condition: condition("False", "WrongHostname", problem) };
    }
    const message = `The certificate in ${secret} is valid until ${checked.expiresAt.toISOString()}`;
    if (checked.expiresAt.getTime() - nowMs < WARN_BEFORE_MS)
      return {
        site: checked.pair,
        condition: condition("True", "ExpiresSoon", `${message}; renew it, and update that Secret`),
      };
    return { site: checked.pair, condition: condition("True", "SiteCertificate", message) };
  }
  const last = published?.site;
  const site = last && "pair" in checkSiteCertificate(last, hostname, nowMs) ? last : undefined;
  const meanwhile = site ? "The previous certificate stays in use" : `Until then, use ${FRONT_DOOR_URL}`;
  return {
    site,
    condition: condition("False", checked.reason, `${secret}: ${checked.problem}. ${meanwhile}`),
  };
}

function condition(status: "True" | "False", reason: string, message: string): FrontDoorCondition {
  return { type: CERTIFICATE_READY_CONDITION, status, reason, message };
}
