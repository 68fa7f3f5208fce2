import type { SlurmNodeSettings } from "@cluster-os/api";

type Settings = Pick<SlurmNodeSettings, "cpus" | "memoryMib" | "reserved" | "pool">;

/**
 * What the kubelet withholds from pods, as a part of a KubeletConfiguration in JSON. The scheduler then places only the pods that
 * fit beside all jobs, and the kernel limits all pods together to the memory that is left ("Reserve Compute Resources for System
 * Daemons" in Kubernetes' documentation).
 */
export function kubeletReservation(settings: Settings, cpuCount: number, isPooled = false): string {
  const configuration = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    ...reservedOf(settings, cpuCount),
    // With cgroup v2, the default kills a notebook's server together with the kernel that exceeded the limit.
    ...(isPooled && { singleProcessOOMKill: true }),
  };
  return `${JSON.stringify(configuration, null, 2)}\n`;
}

/** The jobs' memory is `systemReserved`, and that of the host's daemons is `kubeReserved`. The kubelet adds them up. */
function reservedOf({ cpus, memoryMib, reserved, pool }: Settings, cpuCount: number): object {
  // The placeholder pod withholds both instead.
  if (pool) return {};
  const memory = `${memoryMib}Mi`;
  // A node's only CPU is shared: a kubelet without any would reject the control plane's own pods.
  if (!reserved) return { systemReserved: { ...(cpus < cpuCount && { cpu: String(cpus) }), memory } };
  const hostMib = reserved.memoryMib - memoryMib;
  return {
    systemReserved: { ...(reserved.milliCpus > 0 && { cpu: `${reserved.milliCpus}m` }), memory },
    ...(hostMib > 0 && { kubeReserved: { memory: `${hostMib}Mi` } }),
  };
}
