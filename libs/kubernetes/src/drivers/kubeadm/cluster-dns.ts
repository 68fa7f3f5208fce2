import type { KubeClient } from "@cluster-os/kube";
import type { NetworkPlan } from "../../distribution.ts";
import { renderClusterDns } from "../../render/coredns.ts";
import { scalePodTimeouts } from "../../render/scale-pod-timeouts.ts";
import type { Context } from "../context.ts";
import { applyObject } from "../admin-client.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** Installs the cluster DNS, which forwards external names to this node's name servers. */
export async function applyClusterDns(
  { host }: Pick<Context, "host">,
  api: KubeClient,
  plan: NetworkPlan,
  signal: AbortSignal,
): Promise<void> {
  const { nameservers } = await host.inspect();
  const timeouts = timeoutsOf(host);
  const objects = scalePodTimeouts(renderClusterDns(plan, nameservers, timeouts), timeouts.scale);
  for (const object of objects) await applyObject(api, object, signal);
}
