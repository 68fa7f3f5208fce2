import type { Timeouts } from "@cluster-os/std";
import { duration } from "./controllers.ts";

/**
 * At a shutdown, ordinary pods get 20 s to stop and then critical ones 10 s. The sum must not exceed logind's
 * InhibitDelayMaxSec, which the package sets. Without logind the kubelet logs an error and runs as usual.
 */
export const GRACEFUL_SHUTDOWN = {
  shutdownGracePeriod: "30s",
  shutdownGracePeriodCriticalPods: "10s",
} as const;

/** For a node in a container, which its host stops without going through logind. */
export const IMMEDIATE_SHUTDOWN = {
  shutdownGracePeriod: "0s",
  shutdownGracePeriodCriticalPods: "0s",
} as const;

/** The kubelet's settings with kubeadm and with k3s. */
export function kubeletSettings(timeouts: Timeouts): Readonly<Record<string, unknown>> {
  return {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    failSwapOn: false,
    // A dead node is detected within 20 s, after four missed heartbeats.
    nodeStatusUpdateFrequency: duration(timeouts.seconds(4)),
    nodeLeaseDurationSeconds: timeouts.seconds(20),
    // The Lease is the heartbeat. Without this, the kubelet also writes an unchanged status at the frequency above.
    nodeStatusReportFrequency: duration(300),
    ...(timeouts.scale > 1 && {
      // A container that starts more slowly than this is deleted and started again, which adds to the load.
      runtimeRequestTimeout: duration(timeouts.seconds(120)),
      // Each check queries the runtime once for every container.
      containerLogMonitorInterval: duration(timeouts.seconds(10)),
      volumeStatsAggPeriod: duration(timeouts.seconds(60)),
    }),
    // Absolute sizes, because a tenth of a large disk is not a shortage. Named images are pinned and never deleted.
    evictionHard: {
      "memory.available": "100Mi",
      "nodefs.available": "1Gi",
      "nodefs.inodesFree": "2%",
      "imagefs.available": "1Gi",
    },
  };
}

/** Pins the node's name. kubeadm does so only where it differs from the host name, which another program may change later. */
export function renderKubeletEnvironment(nodeName: string): string {
  return `KUBELET_NAME_ARGS=--hostname-override=${nodeName}\n`;
}
