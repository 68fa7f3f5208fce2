import type { EtcdMemberStatus, KubernetesStatus } from "../distribution.ts";
import { membersOutOfSpace } from "../plan/etcd.ts";
import { API_SERVER_PORT, API_URL, PATHS, UNITS } from "../settings.ts";
import type { Context } from "./context.ts";
import { Etcd, KUBEADM_ETCD, type EtcdAccess } from "./etcd/etcd.ts";
import { readPlacement } from "./kubeadm/host-setup.ts";

/** A node's role, with the unit and the etcd endpoint from which its status is read. */
export interface DetectedRole {
  readonly kind: KubernetesStatus["kind"];
  /** The unit that runs the kubelet. */
  readonly unit: string;
  readonly etcd: EtcdAccess;
}

export async function readStatus(
  context: Context,
  role: DetectedRole,
  signal: AbortSignal,
): Promise<KubernetesStatus> {
  const { kind } = role;
  if (kind === "none")
    return { kind, kubeletActive: false, apiReady: false, etcdMembers: [], leader: undefined };
  const [kubeletActive, apiReady, etcd] = await Promise.all([
    context.isActive(role.unit, signal),
    isApiReady(context, kind, signal),
    kind === "server" ? readEtcd(context, role.etcd, signal) : { etcdMembers: [], leader: undefined },
  ]);
  return { kind, kubeletActive, apiReady, ...etcd };
}

/** Detects the node's role from the files that kubeadm writes. */
export async function detectKubeadmRole({ host }: Context): Promise<DetectedRole> {
  const role = { unit: UNITS.kubelet, etcd: KUBEADM_ETCD };
  if ((await host.readFile(`${PATHS.manifests}/kube-apiserver.yaml`)) !== undefined)
    return { kind: "server", ...role };
  const hasKubelet = (await host.readFile(PATHS.kubeletKubeconfig)) !== undefined;
  return { kind: hasKubelet ? "worker" : "none", ...role };
}

async function isApiReady(
  context: Context,
  kind: "server" | "worker",
  signal: AbortSignal,
): Promise<boolean> {
  const ca = await context.host.readFile(PATHS.caCertificate);
  if (ca === undefined) return false;
  const isLocal = kind === "server";
  const base = isLocal ? `https://${(await readPlacement(context)).meshAddress}:${API_SERVER_PORT}` : API_URL;
  try {
    const request = { method: "GET", url: `${base}/readyz`, ca, timeoutMs: 2000, isLook: isLocal } as const;
    return (await context.host.request(request, signal)).status === 200;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}

async function readEtcd(
  context: Context,
  access: EtcdAccess,
  signal: AbortSignal,
): Promise<Pick<KubernetesStatus, "etcdMembers" | "leader" | "isEtcdFull">> {
  try {
    const etcd = await Etcd.open(context.host, access);
    const members = etcd ? await etcd.members(signal, 2000) : [];
    const statuses = await Promise.all(members.map(async (member) => etcd?.statusOf(member, signal)));
    const leaderId = statuses.find((status) => status !== undefined && status.leader !== "0")?.leader;
    const etcdMembers = members.map(({ ID, name, isLearner, peerURLs }, at): EtcdMemberStatus => ({
      id: ID,
      name,
      address: addressOf(peerURLs),
      isLearner,
      healthy: statuses[at] !== undefined,
      ...(statuses[at]?.version !== undefined && { version: statuses[at].version }),
    }));
    const isEtcdFull = statuses.some((status) => status && membersOutOfSpace(status).length > 0);
    const leader = members.find((member) => member.ID === leaderId)?.name;
    return { etcdMembers, leader, ...(isEtcdFull && { isEtcdFull }) };
  } catch {
    signal.throwIfAborted();
    return { etcdMembers: [], leader: undefined };
  }
}

function addressOf([url]: readonly string[]): string {
  return url === undefined ? "" : new URL(url).hostname;
}
