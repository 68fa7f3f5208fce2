import type { Context } from "../context.ts";
import { Etcd, KUBEADM_ETCD } from "./etcd.ts";
import { pollOn } from "../host/timeouts.ts";

/** Waits until this node's etcd member is healthy. */
export async function waitForLocalEtcd(
  { host }: Context,
  nodeName: string,
  signal: AbortSignal,
): Promise<void> {
  const isHealthy = async (): Promise<boolean> => {
    const etcd = await Etcd.open(host, KUBEADM_ETCD);
    const members = etcd ? await etcd.members(signal, 2000) : [];
    const own = members.find(({ name }) => name === nodeName);
    return own !== undefined && (await etcd?.statusOf(own, signal)) !== undefined;
  };
  await pollOn(host, isHealthy, {
    what: "this node's etcd member",
    timeoutMs: 120_000,
    everyMs: 500,
    signal,
  });
}
