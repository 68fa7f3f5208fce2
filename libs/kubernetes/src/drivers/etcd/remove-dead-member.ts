import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { FailedMember } from "../../distribution.ts";
import type { Etcd } from "./etcd.ts";
import { deleteNode, forceDeletePodsOn } from "../nodes.ts";

/** A server's etcd and Kubernetes API clients. */
export interface ServerClients {
  readonly etcd: Etcd;
  readonly api: KubeClient;
}

/**
 * Removes a dead server's etcd member, Node and pods, unless it has come back since the decision. Returns whether it did.
 *
 * The caller may have been paused for any time before any step, and may no longer be the leader. etcd has no conditional removal,
 * but a node that rejoins gets a new member ID, so the old ID no longer matches. The Node is deleted with a precondition on the
 * resource version that was read before the member's removal.
 */
export async function removeDeadMember(
  { etcd, api }: ServerClients,
  { nodeName, memberId }: FailedMember,
  signal: AbortSignal,
): Promise<boolean> {
  const readNode = () => api.find(RESOURCES.node, { name: nodeName }, { signal });
  let seen = await readNode();
  const member = (await etcd.linearizableMembers(signal)).find(({ ID }) => ID === memberId);
  if (!member || (await etcd.statusOf(member, signal))) return false;
  if (!(await etcd.remove(member, signal))) return false;
  while (seen && !(await deleteNode(api, nodeName, signal, seen.metadata.resourceVersion))) {
    seen = await readNode();
    // The Node changed in the meantime. If it is Ready, its own kubelet wrote the change.
    if (seen?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True"))
      return false;
  }
  // kubeadm reads the etcd endpoints from the members' pods, so a dead member's pod must be deleted.
  await forceDeletePodsOn(api, nodeName, signal);
  return true;
}
