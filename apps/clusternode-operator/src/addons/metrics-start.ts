import { JUPYTER_LABEL, JUPYTERHUB_NAMESPACE } from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube";
import type { Instant } from "@cluster-os/std";
import type { AddonController } from "./context.ts";
import { METRICS_SERVER } from "./metrics-api.ts";

/** Time for the other operators to start, and for the nodes to report their packages. */
const OPERATORS_MS = 10_000;
/** The hub may never start, for example without shared storage. */
const HUB_MS = 120_000;

/**
 * Starts metrics-server after what users need first. The chart installs its Deployment paused, so that it does not compete
 * for the CPU of a slow node. During an upgrade, its old pod runs until then.
 */
export const metricsStart: AddonController = ({ client, nodes, watch, clock, timeouts }) => {
  const deployment = (namespace: string, name: string) =>
    watch({
      resource: RESOURCES.deployment,
      selection: { namespace, fieldSelector: `metadata.name=${name}` },
    });
  const servers = deployment(METRICS_SERVER.namespace, METRICS_SERVER.name);
  const hubs = deployment(JUPYTERHUB_NAMESPACE, "hub");
  let pausedAt: Instant | undefined;
  return async (signal) => {
    const { paused = false } = (servers.list()[0]?.["spec"] ?? {}) as { paused?: boolean };
    pausedAt = paused ? (pausedAt ?? clock.now()) : undefined;
    if (pausedAt === undefined) return undefined;
    const { readyReplicas = 0 } = (hubs.list()[0]?.["status"] ?? {}) as { readyReplicas?: number };
    const hasJupyter = nodes().some(({ metadata }) => metadata.labels?.[JUPYTER_LABEL] !== undefined);
    const leftMs = pausedAt + timeouts.ms(hasJupyter ? HUB_MS : OPERATORS_MS) - clock.now();
    if (readyReplicas === 0 && leftMs > 0) return leftMs;
    await client.patch(RESOURCES.deployment, METRICS_SERVER, { spec: { paused: false } }, { signal });
    return undefined;
  };
};
