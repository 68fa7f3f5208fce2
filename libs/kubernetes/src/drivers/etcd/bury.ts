import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { LostMember } from "../../distribution.ts";
import type { Etcd } from "./etcd.ts";
import { deleteNode, forceDeletePodsOn } from "../nodes.ts";

/** Ways of asking that a server's driver has opened. */
export interface OpenServer {
  readonly etcd: Etcd;
  readonly api: KubeClient;
}

/**
 * Removes a machine that is gone for good - its member of etcd, its Node, its pods -, unless it has come back since that was decided.
 * Who decided may have been frozen for any time before any of these steps, and may lead no more. etcd knows no condition on a removal,
 * but gives a machine that joins again another ID, so this one finds nobody then; and the API deletes the Node only as it was
 * seen before that. Returns whether it was done.
 */
export async function bury(
  { etcd, api }: OpenServer,
  { nodeName, memberId }: LostMember,
  signal: AbortSignal,
): Promise<boolean> {
  const readNode = () => api.find(RESOURCES.node, { name: nodeName }, { signal });
  let seen = await readNode();
  const member = (await etcd.agreedMembers(signal)).find(({ ID }) => ID === memberId);
  if (!member || (await etcd.statusOf(member, signal))) return false;
  if (!(await etcd.remove(member, signal))) return false;
  while (seen && !(await deleteNode(api, nodeName, signal, seen.metadata.resourceVersion))) {
    seen = await readNode();
    // Something was written of it meanwhile: by its own kubelet, if it is ready.
    if (seen?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True"))
      return false;
  }
  // kubeadm looks for etcd's endpoints at the pods of all members, so a dead one's must not stay.
  await forceDeletePodsOn(api, nodeName, signal);
  return true;
}
