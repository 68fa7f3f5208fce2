import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { FailedMember, NodePlacement } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { K3S, K3S_BOOTSTRAP_GROUP, K3S_SERVER_ANNOTATIONS, K3S_SERVER_LABELS } from "../../k3s-settings.ts";
import { memberOf, withoutServer } from "../../plan/etcd.ts";
import { secureToken } from "../../plan/k3s.ts";
import { PATHS } from "../../settings.ts";
import { removeDeadMember } from "../etcd/remove-dead-member.ts";
import type { Context } from "../context.ts";
import { mintBootstrapToken, readServerFile } from "../kubeadm/credentials.ts";
import { findSuccessor, leaveEtcd, moveLeadership } from "../etcd/leave.ts";
import { openAdminClient } from "../admin-client.ts";
import { deleteNode, forceDeletePodsOn, ignoreNotFound, nodeAddress, patchNode } from "../nodes.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { becomeWorker } from "./join.ts";
import { openEtcd } from "./host-setup.ts";
import { stopK3s } from "./unit.ts";

/** Permanently removes another node. Runs on a ready server. */
export async function removeMember(context: Context, nodeName: string, signal: AbortSignal): Promise<void> {
  const etcd = await openEtcd(context, await readPlacement(context));
  const api = await openAdminClient(context.host);
  const address = await nodeAddress(api, nodeName, signal);
  const member = memberOf(await etcd.members(signal), { nodeName, address });
  // Remove the member first. k3s removes a deleted Node's member itself, but not if its leader restarts at that moment.
  if (member) await etcd.remove(member, signal);
  await deleteNode(api, nodeName, signal);
  await deletePassword(api, nodeName, signal);
  await forceDeletePodsOn(api, nodeName, signal);
}

export async function removeFailedServer(
  context: Context,
  failed: FailedMember,
  signal: AbortSignal,
): Promise<boolean> {
  const etcd = await openEtcd(context, await readPlacement(context));
  const api = await openAdminClient(context.host);
  const isDone = await removeDeadMember({ api, etcd }, failed, signal);
  if (isDone) await deletePassword(api, failed.nodeName, signal);
  return isDone;
}

/** Removes another node's etcd member, but keeps its Node and pods. */
export async function removeVoter(context: Context, nodeName: string, signal: AbortSignal): Promise<void> {
  const etcd = await openEtcd(context, await readPlacement(context));
  const api = await openAdminClient(context.host);
  const address = await nodeAddress(api, nodeName, signal);
  const member = memberOf(await etcd.members(signal), { nodeName, address });
  if (member) await etcd.remove(member, signal);
}

/** Deletes the password hash by which servers recognize the node. A node that returns with an empty disk has another. */
async function deletePassword(api: KubeClient, nodeName: string, signal: AbortSignal): Promise<void> {
  const secret = { namespace: "kube-system", name: `${nodeName}.node-password.k3s` };
  await api.delete(RESOURCES.secret, secret, { signal }).catch(ignoreNotFound);
}

/** Demotes this server to a worker in place. */
export async function demote(context: Context, signal: AbortSignal): Promise<void> {
  const placement = await readPlacement(context);
  const { nodeName, meshAddress } = placement;
  // Open both clients first. The certificates are wiped below, and the clients keep them in memory.
  const etcd = await openEtcd(context, placement);
  const api = await openAdminClient(context.host);
  const ca = await readServerFile(context, PATHS.caCertificate);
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
  const token = await mintBootstrapToken(
    context,
    api,
    { role: "worker", group: K3S_BOOTSTRAP_GROUP },
    signal,
  );
  if (member && nextLeader) await leaveEtcd(etcd, member, nextLeader, signal);
  // Stop at once. A removed server exits, and if systemd restarted it, it would join as a new member.
  await stopK3s(context, "server", signal);
  await wipeServerFiles(context);
  // Remove the labels and annotations after the stop, because a running server restores them.
  await patchNode(api, nodeName, withoutRole(), signal);
  await becomeWorker(
    context,
    { ...placement, servers: others } satisfies NodePlacement,
    secureToken(ca, token),
    signal,
  );
}

/** Deletes the k3s server directory and all administrative credentials. A worker keeps the CA certificate. */
async function wipeServerFiles({ host }: Context): Promise<void> {
  for (const path of [K3S.serverToken, K3S.agentToken, K3S.kubeconfig, PATHS.adminKubeconfig])
    await host.remove(path);
  await host.empty(K3S.server);
}

function withoutRole(): object {
  const none = (names: readonly string[]): Readonly<Record<string, null>> =>
    Object.fromEntries(names.map((name) => [name, null]));
  return { metadata: { labels: none(K3S_SERVER_LABELS), annotations: none(K3S_SERVER_ANNOTATIONS) } };
}
