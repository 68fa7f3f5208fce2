/**
 * A k3s agent gets its certificates from a server at each start. The server accepts the previous certificate only while it is valid
 * and its Node exists. Otherwise the agent needs a token, and the one it joined with has expired. Servers issue their own.
 */
import type { KubeletAccess, ReadmissionRequest } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { K3S } from "../../k3s-settings.ts";
import { certificateExpiry } from "../../plan/certificates.ts";
import { workerCredentials } from "../../plan/credentials.ts";
import { secureToken } from "../../plan/k3s.ts";
import { API_URL, PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { writeToken, detectK3sRole } from "./host-setup.ts";
import { isUp, startK3sNoWait, stopK3s } from "./unit.ts";
import { timeoutsOf } from "../host/timeouts.ts";

const CERTIFICATE = `${K3S.agent}/client-kubelet.crt`;
const KEY = `${K3S.agent}/client-kubelet.key`;
/** Exists while the agent has a new token and has not yet started with it. */
const READMITTING = `${K3S.tokens}/readmitting`;

/** See `Distribution.kubeletAccess`. It queries the API only while the agent is not up. */
export async function kubeletAccess(context: Context): Promise<KubeletAccess> {
  const { host } = context;
  if ((await detectK3sRole(context)).kind !== "worker") return "good";
  const signal = timeoutsOf(host).signal(30_000);
  const isValid = await hasValidCertificate(context);
  const isAdmitted = isValid && (await isUp(context, "worker", signal));
  if ((await host.readFile(READMITTING)) !== undefined) return isAdmitted ? "granted" : "asking";
  if (isAdmitted) return "good";
  return !isValid || (await isRejected(context, signal)) ? "ended" : "good";
}

export async function hasValidCertificate({ host, clock }: Context): Promise<boolean> {
  return certificateExpiry((await host.readFile(CERTIFICATE)) ?? "") > clock.wallTime();
}

/** Checks whether the API rejects the kubelet's request for its own Node. An unreachable API does not count as a rejection. */
async function isRejected(context: Context, signal: AbortSignal): Promise<boolean> {
  const { host } = context;
  const [ca = "", certificate = "", key = ""] = await Promise.all(
    [PATHS.caCertificate, CERTIFICATE, KEY].map((path) => host.readFile(path)),
  );
  const url = `${API_URL}/api/v1/nodes/${(await readPlacement(context)).nodeName}`;
  return host.request({ method: "GET", url, ca, client: { certificate, key }, timeoutMs: 5000 }, signal).then(
    ({ status }) => status === 401 || status === 404,
    () => false,
  );
}

/** See `Distribution.readmit`. */
export async function readmit(
  context: Context,
  { nodeName, credentials }: ReadmissionRequest,
  signal: AbortSignal,
): Promise<void> {
  if (!credentials)
    throw new KubernetesError("a k3s server issues its own certificates: restart k3s.service");
  const { token, caCertificate } = workerCredentials({ nodeName, credentials }, "k3s");
  await stopK3s(context, "worker", signal);
  await writeToken(context, K3S.joinToken, secureToken(caCertificate, token));
  // The server would prefer the certificate to the token.
  await context.host.remove(CERTIFICATE);
  await context.host.writeFile(READMITTING, "", 0o600);
  await startK3sNoWait(context, "worker", "start", signal);
}

export async function endReadmission({ host }: Context): Promise<void> {
  await host.remove(READMITTING);
}
