import type { BasePlacement } from "../../distribution.ts";
import { API_SERVER_PORT, PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { pollOn } from "../host/timeouts.ts";

/** Waits until this node's API server is ready. It reuses one connection, because TLS handshakes slow a starting server down. */
export async function waitForLocalApiServer(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
  caPath: string = PATHS.caCertificate,
): Promise<void> {
  const { host } = context;
  const url = `https://${placement.meshAddress}:${API_SERVER_PORT}/readyz`;
  await pollOn(
    host,
    async () => {
      const ca = await host.readFile(caPath);
      return (
        ca !== undefined &&
        (await host.request({ method: "GET", url, ca, timeoutMs: 2000, isLook: true }, signal)).status === 200
      );
    },
    {
      what: `the API server at ${url}`,
      timeoutMs: 120_000,
      everyMs: 100,
      signal,
    },
  );
}
