import type { KubeClient } from "@cluster-os/kube";
import type { FailedMember } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { memberOf, withoutServer } from "../../plan/etcd.ts";
import {
  API_SERVER_PORT,
  API_URL,
  CONTROL_PLANE_PODS,
  LABELS_OF_SERVERS,
  PATHS,
  UNITS,
} from "../../settings.ts";
import { removeDeadMember } from "../etcd/remove-dead-member.ts";
import type { Context } from "../context.ts";
import { systemctl } from "../host/programs.ts";
import { findSuccessor, leaveEtcd, moveLeadership } from "../etcd/leave.ts";
import { Etcd, KUBEADM_ETCD } from "../etcd/etcd.ts";
import { openAdminClient } from "../admin-client.ts";
import { deleteNode, forceDeletePod, forceDeletePodsOn, nodeAddress, patchNode } from "../nodes.ts";
import { readPlacement } from "./host-setup.ts";
import { stopPods } from "./static-pods.ts";

/** Permanently removes another node. Runs on a ready server. */
export async function removeMember(context: Context, nodeName: string, signal: AbortSignal): Promise<void> {
  const [api, etcd] = await openServer(context);
  const member = memberOf(await etcd.members(signal), {
    nodeName,
    address: await nodeAddress(api, nodeName, signal),
  });
  // Remove the member first, because kubeadm checks the health of every listed member before another can join.
  if (member) await etcd.remove(member, signal);
  await deleteNode(api, nodeName, signal);
  // kubeadm reads the etcd endpoints from the members' pods, so a dead member's pod must be deleted.
  await forceDeletePodsOn(api, nodeName, signal);
}

export async function removeFailedServer(
  context: Context,
  failed: FailedMember,
  signal: AbortSignal,
): Promise<boolean> {
  const [api, etcd] = await openServer(context);
  return removeDeadMember({ api, etcd }, failed, signal);
}

/** Removes another node's etcd member, but keeps its Node and pods. */
export async function removeVoter(context: Context, nodeName: string, signal: AbortSignal): Promise<void> {
  const [api, etcd] = await openServer(context);
  const address = await nodeAddress(api, nodeName, signal);
  const member = memberOf(await etcd.members(signal), { nodeName, address });
  if (member) await etcd.remove(member, signal);
}

/** Demotes this server to a worker in place. */
export async function demote(context: Context, signal: AbortSignal): Promise<void> {
  const placement = await readPlacement(context);
  const { nodeName, meshAddress } = placement;
  // Open both clients first. The certificates are wiped below, and the clients keep them in memory.
  const [api, etcd] = await openServer(context);
  const members = await etcd.members(signal);
  const member = memberOf(members, { nodeName, address: meshAddress });
  const others = withoutServer(await context.balancer.servers(), nodeName);
  const nextLeader = member && (await findSuccessor(etcd, members, member, signal));
  if (others.length === 0 || (member && !nextLeader)) {
    throw new KubernetesError(
      `${nodeName} cannot be demoted: no other server could take over. Add one first`,
    );
  }
  if (member && nextLeader) await moveLeadership(etcd, member, nextLeader, signal);
  await context.balancer.configure({ ...placement, servers: others }, signal);
  const labels = Object.fromEntries(LABELS_OF_SERVERS.map((label) => [label, null]));
  await patchNode(api, nodeName, { metadata: { labels } }, signal);
  await pointKubeletAtBalancer(context, meshAddress, signal);
  // An API server that loses its etcd while it shuts down hangs until it is killed, so etcd is stopped last.
  await stopPods(context, ["kube-apiserver", "kube-controller-manager", "kube-scheduler"], signal);
  if (member && nextLeader) await leaveEtcd(etcd, member, nextLeader, signal);
  await stopPods(context, ["etcd"], signal);
  await wipeServerFiles(context);
  // A mirror pod that stays in the API keeps a later promotion waiting for its volumes.
  await Promise.all(
    CONTROL_PLANE_PODS.map((pod) =>
      forceDeletePod(api, { namespace: "kube-system", name: `${pod}-${nodeName}` }, signal),
    ),
  );
}

async function openServer({ host }: Context): Promise<readonly [KubeClient, Etcd]> {
  const etcd = await Etcd.open(host, KUBEADM_ETCD);
  if (!etcd) throw new KubernetesError("only a server can do this: this node has no etcd");
  return [await openAdminClient(host), etcd];
}

/** Points the kubelet at the balancer if kubeadm pointed it at the local API server. */
export async function pointKubeletAtBalancer(
  context: Context,
  meshAddress: string,
  signal: AbortSignal,
): Promise<void> {
  const own = `https://${meshAddress}:${API_SERVER_PORT}`;
  const kubeconfig = (await context.host.readFile(PATHS.kubeletKubeconfig)) ?? "";
  if (!kubeconfig.includes(own)) return;
  await context.host.writeFile(PATHS.kubeletKubeconfig, kubeconfig.replaceAll(own, API_URL), 0o600);
  await systemctl(context, "restart", UNITS.kubelet, signal);
}

/** Deletes a server's keys, kubeconfigs and etcd data. A worker keeps the CA certificate and the kubelet's certificate. */
async function wipeServerFiles({ host }: Context): Promise<void> {
  for (const name of ["admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf"]) {
    await host.remove(`${PATHS.kubernetes}/${name}`);
  }
  const pki = `${PATHS.kubernetes}/pki`;
  for (const name of await host.list(pki))
    if (`${pki}/${name}` !== PATHS.caCertificate) await host.remove(`${pki}/${name}`);
  await host.empty(PATHS.etcdDirectory);
}
