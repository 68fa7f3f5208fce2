import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

const GIB = 2 ** 30;
/** Without these the kubelet does not start, or containers run without limits. */
const CONTROLLERS = ["cpu", "cpuset", "memory", "pids"];

export function checkKernel({ kernel }: HostFacts): readonly Finding[] {
  if (!kernel) return [];
  const lacks = (what: string, module: string): Finding =>
    finding("kernel-feature", `the kernel has no ${what}`, {
      remedy: `load it with \`modprobe ${module}\`, or boot a kernel that has it`,
    });
  const missing = CONTROLLERS.filter((name) => !kernel.cgroupControllers.includes(name));
  return [
    ...(kernel.hasOverlay ? [] : [lacks("overlay file system, which containers need", "overlay")]),
    ...(kernel.hasWireGuard || kernel.hasTun
      ? []
      : [lacks("WireGuard and no tunnel device, so the mesh cannot start", "tun")]),
    ...(kernel.hasBridgeFilter
      ? []
      : [lacks("br_netfilter, so Services do not work between pods on the same node", "br_netfilter")]),
    ...(missing.length === 0
      ? []
      : [
          finding("kernel-feature", `the kernel lacks the cgroup controllers ${missing.join(", ")}`, {
            remedy: "enable them on the kernel command line, for example `cgroup_enable=memory`",
          }),
        ]),
  ];
}

export function checkResources({ memory, disks }: HostFacts): readonly Finding[] {
  return [
    ...(memory ? checkMemory(memory) : []),
    ...(disks ?? [])
      .filter(isShort)
      .map(({ path, sizeBytes, availableBytes }) =>
        finding(
          "disk-short",
          `${path} has ${amount(availableBytes)} left of ${amount(sizeBytes)}`,
          availableBytes < GIB / 4 ? { severity: "error" } : {},
        ),
      ),
  ];
}

function checkMemory({ totalBytes, availableBytes }: NonNullable<HostFacts["memory"]>): readonly Finding[] {
  // kubeadm's minimum for a control-plane node is 1700 MB.
  if (totalBytes < 1700e6)
    return [
      finding("memory-short", `the node has only ${amount(totalBytes)} of memory`, { severity: "error" }),
    ];
  if (availableBytes < Math.max(totalBytes * 0.05, GIB / 8))
    return [
      finding("memory-short", `${amount(availableBytes)} of ${amount(totalBytes)} of memory is available`),
    ];
  return [];
}

/**
 * The kubelet removes images below 15% of free space and evicts pods below 10%. On a large disk, that is
 * still plenty.
 */
function isShort({
  sizeBytes,
  availableBytes,
}: {
  readonly sizeBytes: number;
  readonly availableBytes: number;
}) {
  return availableBytes < GIB || (availableBytes < sizeBytes * 0.1 && availableBytes < 20 * GIB);
}

function amount(bytes: number): string {
  return bytes >= GIB ? `${(bytes / GIB).toFixed(1)} GiB` : `${Math.round(bytes / 2 ** 20)} MiB`;
}
