import type { RestoreRequest } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { K3S } from "../../k3s-settings.ts";
import { renderServerConfig } from "../../render/k3s.ts";
import type { Context } from "../context.ts";
import { flush } from "../host/flush.ts";
import { execute } from "../host/programs.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { hasEtcdData, detectK3sRole, prepareNode } from "./host-setup.ts";
import { restart } from "./restart.ts";
import { stopK3s } from "./unit.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** k3s rejects a reset while `server` is set. The unit never reads this file, so it cannot initialize a second cluster. */
const CONFIG = `${K3S.tokens}/reset.yaml`;
/** The ID of the last restore whose reset completed. */
const RESTORED = `${K3S.tokens}/restored`;
/** k3s writes this file when a reset starts, and rejects another reset while it exists. */
const RESET_FLAG = `${K3S.server}/db/reset-flag`;
const RESET_TIMEOUT_MS = 600_000;

/** See `Distribution.restore`. Unlike kubeadm's, it does not raise etcd's revision, and resets the node's own data in place. */
export async function restore(
  context: Context,
  { id, source }: RestoreRequest,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  if ((await detectK3sRole(context)).kind !== "server")
    throw new KubernetesError("this node has no control plane to restore");
  if (source.kind === "own" && !(await hasEtcdData(context)))
    throw new KubernetesError("this server has no etcd data");
  const placement = await readPlacement(context);
  // After a reboot, a restore continues without `resume`.
  await prepareNode(context, { ...placement, servers: await context.balancer.servers() }, signal);
  if ((await host.readFile(RESTORED)) !== id) {
    await stopK3s(context, "server", signal);
    await host.writeFile(CONFIG, renderServerConfig(placement, "found", timeoutsOf(host)), 0o600);
    await host.remove(RESET_FLAG);
    const from = source.kind === "snapshot" ? [`--cluster-reset-restore-path=${source.path}`] : [];
    const args = ["server", `--config=${CONFIG}`, "--cluster-reset", ...from];
    await execute(context, K3S.program, args, signal, RESET_TIMEOUT_MS);
    await flush(context, signal);
    await host.writeFile(RESTORED, id, 0o600);
  }
  await restart(context, signal);
}
