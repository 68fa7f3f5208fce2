import { get } from "node:http";
import { Timeouts } from "@cluster-os/std";

/** The kubelet's health endpoint, which listens on loopback only. */
export const KUBELET_HEALTH_URL = "http://127.0.0.1:10248/healthz";

const TIMEOUT_MS = 2000;

/** Whether the kubelet passes its health check. A timeout counts as a failure. It avoids fetch, which costs 5 MB of memory. */
export async function isKubeletHealthy(
  url: string,
  signal: AbortSignal,
  timeouts = Timeouts.DEFAULT,
): Promise<boolean> {
  const deadline = timeouts.signal(TIMEOUT_MS, signal);
  const isHealthy = await new Promise<boolean>((resolve) => {
    const request = get(url, { signal: deadline, agent: false });
    request.on("error", () => resolve(false));
    request.on("response", (response) => {
      response.on("error", () => resolve(false)).resume();
      resolve(response.statusCode === 200);
    });
  });
  signal.throwIfAborted();
  return isHealthy;
}
