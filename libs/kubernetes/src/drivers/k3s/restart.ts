import type { NodePlacement } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { K3S } from "../../k3s-settings.ts";
import { renderAgentConfig, renderServerConfig } from "../../render/k3s.ts";
import type { Context } from "../context.ts";
import { knownPlacement } from "../kubeadm/machine.ts";
import { ownApiServer } from "../kubeadm/own-api-server.ts";
import { adoptAccess, hasEtcdData, lookAtK3s, readyMachine } from "./machine.ts";
import { isRestartPending, isUp, startAndWait, startK3sUnattended, stopK3s } from "./unit.ts";

/** See `Distribution.resume`. A running k3s keeps its configuration until `restart`, which servers run one at a time. */
export async function resume(context: Context, placement: NodePlacement, signal: AbortSignal): Promise<void> {
  const { host } = context;
  const { kind } = await lookAtK3s(context);
  if (kind === "none") {
    throw new KubernetesError("nothing to resume: Kubernetes was not set up on this node, or was reset");
  }
  await readyMachine(context, placement, signal);
  const config =
    kind === "server" ? renderServerConfig(placement, "join", host.patience) : renderAgentConfig(placement);
  await host.writeFile(K3S.config, config, 0o600);
  if (await isUp(context, kind, signal)) return;
  // After an interrupted promotion, k3s would join etcd while the promotion is being rolled back.
  if (kind === "server" && !(await hasEtcdData(context))) return;
  await startK3sUnattended(context, kind, (await isRestartPending(context)) ? "restart" : "start", signal);
}

/** Restarts k3s and waits until it is ready. Pods keep running. After a timeout, systemd keeps trying. */
export async function restart(context: Context, signal: AbortSignal): Promise<void> {
  const { kind } = await lookAtK3s(context);
  if (kind === "none") return;
  await stopK3s(context, kind, signal);
  await startAndWait(context, kind, signal);
  if (kind === "worker") return;
  await ownApiServer(context, await knownPlacement(context), signal, K3S.serverCa);
  await adoptAccess(context);
}

/** Restarts k3s. This alone does not recover a worker whose Node is missing: readmission follows. */
export async function registerAgain(context: Context, signal: AbortSignal): Promise<void> {
  const { kind } = await lookAtK3s(context);
  await startK3sUnattended(context, kind === "server" ? "server" : "worker", "restart", signal);
}
