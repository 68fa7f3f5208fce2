import type { ServerAddress } from "../../distribution.ts";
import { K3S } from "../../k3s-settings.ts";
import { memberUrl } from "../../plan/k3s.ts";
import { attempt, type Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { withdrawMember } from "../etcd/withdraw-member.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { STATE_DIRECTORIES, removePlacement, unmountBelow } from "../kubeadm/reset.ts";
import { etcdAccess } from "./host-setup.ts";
import { startK3sNoWait, stopK3s } from "./unit.ts";

/** See {@link withdrawMember}. */
export async function withdraw(
  context: Context,
  servers: readonly ServerAddress[],
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const [token, config] = await Promise.all([host.readFile(K3S.serverToken), host.readFile(K3S.config)]);
  // A server that has not finished initializing the cluster is the only etcd member.
  if (token === undefined || config === undefined || /^cluster-init: true$/m.test(config)) return;
  const etcd = etcdAccess(await readPlacement(context));
  const start = (): Promise<void> => startK3sNoWait(context, "server", "start", signal);
  await withdrawMember(context, { etcd, urlAt: memberUrl, start }, servers, signal);
}

/** Wipes the state that init or join created. Keeps the image archives, the balancer and its server list. */
export async function reset(context: Context, signal: AbortSignal): Promise<void> {
  const { host } = context;
  await halt(context, signal);
  await unmountBelow(context, K3S.run, signal);
  await unmountBelow(context, K3S.data, signal);
  await unmountBelow(context, STATE_DIRECTORIES[0], signal);
  for (const name of await host.list(K3S.agent))
    if (`${K3S.agent}/${name}` !== K3S.images) await host.remove(`${K3S.agent}/${name}`);
  for (const directory of [
    K3S.server,
    K3S.configDirectory,
    K3S.nodeDirectory,
    K3S.tokens,
    K3S.run,
    ...STATE_DIRECTORIES,
  ])
    await host.empty(directory);
  await host.remove(K3S.runningVersion);
  await attempt(context, "ip", ["link", "delete", "cni0"], signal);
  await removePlacement(context, signal);
}

/** Stops k3s and its containers. Changes no files. */
export async function halt(context: Context, signal: AbortSignal): Promise<void> {
  await stopK3s(context, "server", signal);
  await stopK3s(context, "worker", signal);
  // Containers outlive k3s by design, and its container runtime exits with it, so a script must stop them.
  await execute(context, K3S.stopPods, [K3S.run], signal, 60_000);
}
