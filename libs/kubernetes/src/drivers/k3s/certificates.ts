import { KubernetesError } from "../../errors.ts";
import { K3S } from "../../k3s-settings.ts";
import { certificateExpiry, evaluateCertificates, type CertificateState } from "../../plan/certificates.ts";
import type { Context } from "../context.ts";
import { hasValidCertificate } from "./agent-access.ts";
import { detectK3sRole } from "./host-setup.ts";
import { restart } from "./restart.ts";

const DAY_MS = 86_400_000;

/**
 * k3s issues certificates for a year, and at each start renews those that expire within 120 days (docs.k3s.io, "k3s
 * certificate"). The two-day margin ensures that k3s also considers them due.
 */
const RENEWED_WITHIN_MS = 118 * DAY_MS;

const SERVER_CERTIFICATES = [
  `${K3S.server}/tls/client-admin.crt`,
  `${K3S.server}/tls/serving-kube-apiserver.crt`,
];
const KUBELET_CERTIFICATES = [`${K3S.agent}/client-kubelet.crt`, `${K3S.agent}/serving-kubelet.crt`];

/** Returns the state of the k3s certificates on a server or a worker. */
export async function certificateState(context: Context): Promise<CertificateState> {
  const { host, clock } = context;
  // Such a worker needs readmission. A restart would not help.
  if ((await detectK3sRole(context)).kind === "worker" && !(await hasValidCertificate(context)))
    return "current";
  const texts = await Promise.all(
    [...SERVER_CERTIFICATES, ...KUBELET_CERTIFICATES].map((path) => host.readFile(path)),
  );
  const expiries = texts.flatMap((text) => (text === undefined ? [] : [certificateExpiry(text)]));
  return evaluateCertificates(expiries, { wallTime: clock.wallTime(), lifeMs: 3 * RENEWED_WITHIN_MS });
}

/** Renews the certificates by restarting k3s. Pods keep running. */
export async function renewCertificates(context: Context, signal: AbortSignal): Promise<void> {
  await restart(context, signal);
  const state = await certificateState(context);
  if (state !== "current")
    throw new KubernetesError(`k3s restarted, but its certificates are still ${state}`);
}
