import { buffer } from "node:stream/consumers";
import { createGzip } from "node:zlib";
import type { SupportReportResponse } from "@cluster-os/api";
import { execa } from "execa";
import type { Timeouts } from "@cluster-os/std";
import type { PeerApiClient } from "../peer-api/client.ts";
import { PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";
import type { View } from "../view.ts";

export const SUPPORT_TOPIC = "support-report";
const TIMEOUT_MS = 240_000;

/** Returns the handler that sends this node's logs to a server. The CLI collects them and removes secrets, in its own process. */
export function supportHandler(
  view: Pick<View, "isServer">,
  timeouts: Timeouts,
  program = "cluster-os",
): PeerHandler {
  return async (from, _, signal) => {
    if (!view.isServer(from)) throw new PeerApiError(403, "only a server can collect other nodes' logs");
    const child = execa(program, ["support-bundle", "--report"], {
      buffer: { stdout: false },
      stdin: "ignore",
      timeout: timeouts.ms(TIMEOUT_MS),
      cancelSignal: signal,
    });
    const [report] = await Promise.all([buffer(child.stdout.pipe(createGzip())), child]);
    return report;
  };
}

export async function fetchSupportReport(
  view: Pick<View, "members">,
  peers: PeerApiClient,
  node: string,
  signal: AbortSignal,
): Promise<SupportReportResponse> {
  const found = view.members().find(({ member }) => member.name === node);
  if (!found) throw new PeerApiError(400, `${node} is not a member`);
  const call = { to: found.member.nodeId, address: found.meshAddress, topic: SUPPORT_TOPIC };
  const report = await peers.request({ ...call, body: new Uint8Array(), signal }).catch((cause: unknown) => {
    if (!(cause instanceof PeerApiError) || cause.status !== 404) throw cause;
    throw new PeerApiError(409, "its version has no support bundles; upgrade it");
  });
  return { report: Buffer.from(report).toString("base64") };
}
