import type { NodePlacement } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { K3S } from "../../k3s-settings.ts";
import { renderAgentConfig, renderServerConfig } from "../../render/k3s.ts";
import type { Context } from "../context.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { waitForLocalApiServer } from "../kubeadm/wait-for-local-api-server.ts";
import { copyAdminAccess, hasEtcdData, detectK3sRole, prepareNode } from "./host-setup.ts";
import { isRestartPending, isUp, startAndWait, startK3sNoWait, stopK3s } from "./unit.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** See `Distribution.resume`. A running k3s keeps its configuration until `restart`, which servers run one at a time. */
export async function resume(context: Context, placement: NodePlacement, signal: AbortSignal): Promise<void> {
  const { host } = context;
  const { kind } = await detectK3sRole(context);
  if (kind === "none") {
    throw new KubernetesError("nothing to resume: Kubernetes was not set up on this node, or was reset");
  }
  await prepareNode(context, placement, signal);
  const config =
    kind === "server"
      ? renderServerConfig(placement, "join", timeoutsOf(host))
      : renderAgentConfig(placement);
  await host.writeFile(K3S.config, config, 0o600);
  if (await isUp(context, kind, signal)) return;
  // After an interrupted promotion, k3s would join etcd while the promotion is being rolled back.
  if (kind === "server" && !(await hasEtcdData(context))) return;
  await startK3sNoWait(context, kind, (await isRestartPending(context)) ? "restart" : "start", signal);
}

/** Restarts k3s and waits until it is ready. Pods keep running. After a timeout, systemd keeps trying. */
export async function restart(context: Context, signal: AbortSignal): Promise<void> {
  const { kind } = await detectK3sRole(context);
  if (kind === "none") return;
  await stopK3s(context, kind, signal);
  await startAndWait(context, kind, signal);
  if (kind === "worker") return;
  await waitForLocalApiServer(context, await readPlacement(context), signal, K3S.serverCa);
  await copyAdminAccess(context);
}

/** Restarts k3s. This alone does not recover a worker whose Node is missing: readmission follows. */
export async function registerAgain(context: Context, signal: AbortSignal): Promise<void> {
  const { kind } = await detectK3sRole(context);
  await startK3sNoWait(context, kind === "server" ? "server" : "worker", "restart", signal);
}
