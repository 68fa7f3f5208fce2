import type { KubeletAccess, ReadmissionRequest } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { certificateExpiry } from "../../plan/certificates.ts";
import { workerCredentials } from "../../plan/credentials.ts";
import { renderBootstrapKubeconfig } from "../../render/discovery.ts";
import { PATHS, UNITS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { systemctl } from "../host/programs.ts";
import { BOOTSTRAP_GROUP, issueKubeconfig } from "./credentials.ts";

/** The kubelet's client certificate. The kubelet can renew it only while it is valid. */
const CERTIFICATE = `${PATHS.kubeletDirectory}/pki/kubelet-client-current.pem`;
/** The kubeconfig with which a kubelet requests a new certificate after the old one expired (--bootstrap-kubeconfig). */
const BOOTSTRAP = `${PATHS.kubernetes}/bootstrap-kubelet.conf`;
/** The bootstrap certificate that a server issues to its own kubelet must stay valid until the API is back. */
const SELF_ISSUED_VALIDITY_HOURS = 24;

/** See {@link Distribution.kubeletAccess}. */
export async function kubeletAccess({ host, clock }: Context): Promise<KubeletAccess> {
  const certificate = await host.readFile(CERTIFICATE);
  const hasBootstrapConfig = (await host.readFile(BOOTSTRAP)) !== undefined;
  // A server has no such file until its kubelet has created it from kubeadm's credentials.
  if (certificate === undefined) return hasBootstrapConfig ? "asking" : "good";
  // The key is in the same file. An unreadable certificate counts as expired.
  const hasExpired = certificateExpiry(certificate) <= clock.wallTime();
  if (hasExpired) return hasBootstrapConfig ? "asking" : "ended";
  return hasBootstrapConfig ? "granted" : "good";
}

/** See {@link Distribution.readmit}. A server uses its own CA key, because no other API server may be reachable. */
export async function readmit(
  context: Context,
  request: ReadmissionRequest,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const { nodeName, credentials } = request;
  if (credentials !== undefined) {
    const { token, caCertificate } = workerCredentials({ nodeName, credentials }, "kubeadm");
    await host.writeFile(BOOTSTRAP, renderBootstrapKubeconfig(caCertificate, token), 0o600);
  } else {
    if ((await host.readFile(`${PATHS.kubernetes}/pki/ca.key`)) === undefined)
      throw new KubernetesError("only a server can issue its own kubelet certificate");
    const name = { commonName: `system:bootstrap:${nodeName}`, organizations: [BOOTSTRAP_GROUP] };
    await issueKubeconfig(
      context,
      { ...name, validityHours: SELF_ISSUED_VALIDITY_HOURS, path: BOOTSTRAP },
      signal,
    );
  }
  // The kubelet ignores an expired certificate, but exits on an unreadable one.
  const certificate = await host.readFile(CERTIFICATE);
  if (certificate !== undefined && certificateExpiry(certificate) === 0) await host.remove(CERTIFICATE);
  await systemctl(context, "restart", UNITS.kubelet, signal);
}

/** See {@link Distribution.endReadmission}. The kubelet no longer needs the bootstrap kubeconfig. */
export async function endReadmission({ host }: Context): Promise<void> {
  await host.remove(BOOTSTRAP);
}
