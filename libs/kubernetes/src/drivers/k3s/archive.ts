import { K3S } from "../../k3s-settings.ts";
import { PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { moveToArchive } from "../kubeadm/archive.ts";
import { reset } from "./reset.ts";
import { stopK3s } from "./unit.ts";

/**
 * Stops k3s and archives the server's state. An agent needs a token that only a server can issue, so the node has no role
 * afterwards and must join again.
 */
export async function archiveControlPlane(context: Context, signal: AbortSignal): Promise<void> {
  await stopK3s(context, "server", signal);
  const paths = (await context.host.list(K3S.server)).map((name) => `${K3S.server}/${name}`);
  await moveToArchive(context, {
    server: paths,
    access: [K3S.kubeconfig, PATHS.adminKubeconfig, K3S.serverToken, K3S.agentToken],
  });
  await reset(context, signal);
}
