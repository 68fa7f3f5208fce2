/** The properties of the host that the renderers need, as detected by the driver. */
export interface HostFacts {
  /** The cgroup version mounted at /sys/fs/cgroup. */
  readonly cgroupVersion: 1 | 2;
  /** Whether this process may lower OOM scores (CAP_SYS_RESOURCE). A container does not start if runc tries and fails. */
  readonly canLowerOomScore: boolean;
  readonly hasAppArmor: boolean;
  /** Whether this node is a container, whose disk and power are its host's. Default: false. */
  readonly isContainer?: boolean;
  /** Whether there is an /etc/resolv.conf that the kubelet can hand to pods. */
  readonly hasResolvConf: boolean;
  /** The host's name servers, without loopback and link-local addresses, which other nodes cannot reach. */
  readonly nameservers: readonly string[];
}

/** Number of CAP_SYS_RESOURCE (linux/capability.h). */
const CAP_SYS_RESOURCE = 24n;

/** Returns whether the text of /proc/self/status lists CAP_SYS_RESOURCE as an effective capability. */
export function canLowerOomScore(procStatus: string): boolean {
  const [, digits] = /^CapEff:\s*([0-9a-f]+)$/m.exec(procStatus) ?? [];
  return digits !== undefined && ((BigInt(`0x${digits}`) >> CAP_SYS_RESOURCE) & 1n) === 1n;
}

/** Returns the name servers in a resolv.conf(5) that a pod can reach from its own network namespace. */
export function reachableNameservers(resolvConf: string): readonly string[] {
  return [...resolvConf.matchAll(/^\s*nameserver\s+(\S+)/gm)]
    .map(([, address]) => address as string)
    .filter((address) => !/^(127\.|169\.254\.|::1$|::ffff:127\.|fe80:)/i.test(address));
}
