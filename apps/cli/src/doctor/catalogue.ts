/** Every finding of doctor, with its severity, meaning and remedy. The reference page's table is generated from this. */
export const CATALOGUE = {
  "machine-off": {
    severity: "error",
    means: "the lab machine is powered off",
    remedy: "start it with `cluster-os lab start N`; it rejoins automatically",
  },
  "bootstrap-silent": {
    severity: "error",
    means: "cluster-os-bootstrap does not respond on its socket, so this node is not being managed",
    remedy:
      "read `journalctl -u cluster-os-bootstrap`; if the config file is invalid, the log names the line",
  },
  "unit-down": {
    severity: "error",
    means: "a required systemd service is not running",
    remedy: "correct the error in its log, then start the unit",
  },
  "no-interface": {
    severity: "error",
    means: "the node has no network interface that can reach other nodes",
    remedy: "install a NIC that the kernel supports (`ip link`), or load its driver",
  },
  "link-down": {
    severity: "error",
    means: "the interface has no carrier",
    remedy: "plug in the cable, or check the switch port",
  },
  "no-address": {
    severity: "error",
    means: "the interface has no IP address, not even an IPv6 link-local one",
    remedy: "enable IPv6 (`sysctl net.ipv6.conf.all.disable_ipv6=0`), or assign an address",
  },
  "foreign-firewall": {
    severity: "error",
    means:
      "a firewall that Cluster-OS does not manage blocks traffic between nodes, and Cluster-OS never changes such rules",
    remedy:
      "allow UDP and TCP port 8686 and UDP port 51820 (or `gossipPort`, `wireguardPort`) over IPv4 and IPv6, and all input and forwarded traffic from the interfaces cos0 and cni0; or disable that firewall, because Cluster-OS has its own",
  },
  "address-plan-overlap": {
    severity: "error",
    means:
      "a local network overlaps the cluster's mesh, pod or service network, so some addresses are routed to the wrong one",
    remedy:
      "renumber the local network (on the router or DHCP server), or create a new cluster with other networks in the config file; an existing cluster cannot change its networks",
  },
  "firewall-failed": {
    severity: "warning",
    means: "bootstrap could not install the node's firewall, so all its ports are reachable from the LAN",
    remedy: "install nftables or run `modprobe nf_tables`; to run without a firewall, set `firewall: off`",
  },
  "nobody-heard": {
    severity: "error",
    means:
      "the link is up but no other node was discovered: this node is alone or on the wrong network, or the switch drops multicast",
    remedy:
      "check that the other nodes are on and on the same network; on the switch, allow IPv6 link-local multicast (ff02::/16) or disable MLD snooping; or list a member in `seeds`",
  },
  "client-isolation": {
    severity: "error",
    means:
      "the network lets this node reach only the router (client isolation, a guest network or a private VLAN)",
    remedy:
      "disable client isolation (also called AP isolation, guest mode or protected ports), or use a cable or another network",
  },
  "wrong-interface": {
    severity: "error",
    means: "this node finds no others on its active interface, and another interface is down",
    remedy:
      "connect the cluster's network to an active interface, or bring up the other one; or list a member in `seeds`",
  },
  "multicast-filtered": {
    severity: "warning",
    means:
      "members are reachable by unicast but the network drops multicast, so new nodes would not be discovered",
    remedy: "on the switch, allow IPv6 link-local multicast (ff02::/16) or disable MLD and IGMP snooping",
  },
  "not-heard-by-others": {
    severity: "error",
    means: "this node receives beacons, but its own multicast does not reach the other nodes",
    remedy: "check for a multicast filter on this node's switch port, or a firewall on this node",
  },
  "waiting-for-machines": {
    severity: "warning",
    means: "fewer nodes were discovered than `expect` in the config file requires",
    remedy: "start the missing nodes, or lower `expect` on every node",
  },
  "other-join-key": {
    severity: "error",
    means: "a node on this network has a different join key, so it will not join this cluster",
    remedy:
      "if it should join, set the same `joinKey` in its /etc/cluster-os/cluster-os.yaml and restart cluster-os-bootstrap",
  },
  "no-join-key": {
    severity: "warning",
    means: "this node has no join key, so it needs an administrator's approval",
    remedy: "set `joinKey` in its config file, or run `cluster-os approve` on a server",
  },
  "other-cluster": {
    severity: "error",
    means: "another cluster with the same join key is on this network",
    remedy:
      "an unused cluster merges into the other automatically, unless that one requires approval; otherwise run `cluster-os dissolve --yes` on a server of the cluster that you want to delete",
  },
  "duplicate-identity": {
    severity: "error",
    means: "two nodes have the same identity, because a disk was cloned",
    remedy:
      "on one of them, stop cluster-os-bootstrap, remove /var/lib/cluster-os and start the service again; it joins as a new node",
  },
  "identity-yielded": {
    severity: "error",
    means:
      "a clone of this node's disk started later with the same identity, so this node has stopped its workloads",
    remedy:
      "stop cluster-os-bootstrap here, remove /var/lib/cluster-os and start the service again; it joins as a new node",
  },
  "clock-skew": {
    severity: "error",
    means: "this node's clock differs so much from the servers' clocks that certificates are rejected",
    remedy:
      "check `chronyc sources`, and run `chronyc makestep` to set the clock at once; in a container, set the host's clock",
  },
  "clock-unsynchronized": {
    severity: "warning",
    means: "the clock has no time source, or is still being corrected",
    remedy:
      "check `chronyc sources` and `systemctl status chrony`; set `timeSources` if you have NTP servers",
  },
  "kernel-feature": {
    severity: "error",
    means: "the kernel lacks a feature that containers or the mesh need",
    remedy: "load the module (`modprobe NAME`), or boot a kernel that has it",
  },
  "state-unwritable": {
    severity: "error",
    means:
      "bootstrap cannot save its state, so it stops sending messages and other nodes consider this one failed",
    remedy:
      "free space on the disk of /var/lib/cluster-os, or remount it read-write; bootstrap resumes within ten seconds",
  },
  "disk-short": {
    severity: "warning",
    means:
      "a disk is nearly full: the kubelet evicts pods and deletes images, and etcd stops when it is full",
    remedy: "free space (`du -xh --max-depth=2 PATH`), or install a larger disk",
  },
  "memory-short": {
    severity: "warning",
    means: "memory is low, so the kernel or the kubelet will kill processes",
    remedy: "run less on this node, or add memory; a server needs at least 2 GiB",
  },
  "peer-silent": {
    severity: "warning",
    means: "a member is alive, but its WireGuard packets do not arrive",
    remedy: "allow UDP port 51820 (or `wireguardPort`) between the nodes in both directions",
  },
  "path-too-narrow": {
    severity: "error",
    means: "the network drops frames as large as this node's MTU, so large transfers to a member stall",
    remedy:
      "set an MTU on all nodes that every switch and tunnel supports (`ip link set dev eth0 mtu 1500`); until then the mesh sends smaller packets. If you raise the switch's MTU instead, restart cluster-os-bootstrap",
  },
  "mesh-in-program": {
    severity: "warning",
    means:
      "the kernel supports WireGuard now, but the mesh keeps the slower userspace implementation until the next boot",
    remedy: "reboot the node when convenient",
  },
  "cannot-join": {
    severity: "error",
    means: "the node is admitted but cannot join Kubernetes, so it runs no work",
    remedy: "correct the error on that node; it then joins automatically",
  },
  "member-failed": {
    severity: "warning",
    means: "no node can reach some members of the cluster",
    remedy: "check their power and network; they rejoin automatically",
  },
  "api-unreachable": {
    severity: "error",
    means: "the Kubernetes API does not respond through this node's balancer",
    remedy:
      "find the servers with `cluster-os status`; on one, check `crictl ps -a` and the kube-apiserver logs",
  },
  "etcd-unhealthy": {
    severity: "error",
    means: "an etcd voter is not responding; without quorum, the API rejects writes",
    remedy:
      "bring that node back, and check `journalctl -u kubelet` on it; if the quorum is permanently lost, run `cluster-os recover` on a surviving server",
  },
  "incompatible-version": {
    severity: "error",
    means: "two nodes' versions are too far apart; autopilot waits while one of them is a server",
    remedy: "upgrade the older node, one minor release at a time",
  },
  "etcd-full": {
    severity: "error",
    means: "etcd has reached its storage quota, so the API rejects writes",
    remedy:
      "wait a minute for the servers to compact etcd; if it stays full, delete objects that you do not need",
  },
  "certificate-invalid": {
    severity: "error",
    means: "a certificate has expired or is not valid yet",
    remedy:
      "check the clock first; bootstrap normally renews certificates within two minutes, and `journalctl -u cluster-os-bootstrap` shows why it did not",
  },
  "certificate-ending": {
    severity: "warning",
    means: "a certificate expires soon and has not been renewed",
    remedy:
      "restart the kubelet to renew its certificate; servers renew one at a time while all others are healthy, and `journalctl -u cluster-os-bootstrap` shows what this one waits for",
  },
  "storage-unavailable": {
    severity: "error",
    means: "access to /home, /shared and volumes blocks until the shared file system is available",
    remedy:
      "power on the nodes that store data, which `cluster-os kubectl describe sharedfilesystem` lists; if they are permanently lost, run `cluster-os recover --storage`",
  },
  "storage-unhealthy": {
    severity: "error",
    means: "Ceph has found damaged data or another error; it repairs damaged copies from the good ones",
    remedy:
      "if it stays or returns, back up the files and replace the disk that logs errors in `journalctl -u 'cluster-os-ceph-osd*'`",
  },
  "storage-mount-failed": {
    severity: "error",
    means: "this node has no /home, and takes no jobs and no pods that need the shared file system",
    remedy: "correct the error in `journalctl -u cluster-os-storage`; the mount is retried automatically",
  },
  "storage-degraded": {
    severity: "warning",
    means: "the loss of another node could make shared files unavailable, or lose them",
    remedy: "bring back the node that is down, or add a node; Ceph then restores the copies",
  },
  "storage-disk": {
    severity: "warning",
    means: "every write waits for its slowest copy, so one bad disk delays all nodes",
    remedy:
      "check the disk's cables and `journalctl -k` on its node; if it stays, replace the disk, after `cluster-os storage remove-disk` if it is an added one",
  },
  "storage-near-full": {
    severity: "warning",
    means: "writes to /home, /shared and volumes fail once the shared file system is full",
    remedy: "delete files or add nodes; `cluster-os user list` shows the size of each home",
  },
  "storage-problem": {
    severity: "warning",
    means: "this node's storage agent reports a problem",
    remedy: "follow the advice in the message; `journalctl -u cluster-os-storage` has the details",
  },
  "home-not-shared": {
    severity: "warning",
    means: "this node has not switched to the shared /home, so other nodes do not see its files",
    remedy: "end what it is waiting for, such as running jobs; the switch then happens automatically",
  },
  "account-problem": {
    severity: "warning",
    means:
      "a node could not create or update an account, so the user may be unable to log in or run jobs there",
    remedy:
      "follow the advice in the message; `journalctl -u cluster-os-node-agent` on that node has the details",
  },
  "environment-failed": {
    severity: "warning",
    means: "a software environment was not built; its previous version, if there is one, still works",
    remedy:
      "read the cause with `cluster-os env show NAME`; then run `cluster-os env update NAME -f FILE` or `cluster-os env retry NAME`",
  },
  "environment-not-mounted": {
    severity: "error",
    means:
      "this node cannot provide a software environment, and takes no jobs while it lacks a default version",
    remedy: "fix the cause in the message, such as a full disk; the node retries automatically",
  },
  "jupyterhub-not-ready": {
    severity: "warning",
    means: "users cannot log in to JupyterHub or start a notebook",
    remedy:
      "wait two minutes after a start or a node failure; then run `cluster-os kubectl describe jupyterhub default`",
  },
  "jupyterhub-problem": {
    severity: "warning",
    means:
      "a release, the certificate or a trial notebook failed, the certificate expires soon, or the release was edited by hand",
    remedy:
      "follow the advice in the message; `cluster-os kubectl describe jupyterhub default` shows the events",
  },
  "front-door-problem": {
    severity: "warning",
    means: "the page cannot be opened at that node's address, or at cluster-os.local",
    remedy: "follow the advice in the message, and use another node's address meanwhile",
  },
  "mount-unavailable": {
    severity: "warning",
    means: "programs that use this share of the NAS wait or fail on that node",
    remedy:
      "check that the NAS is on and serves the share to the node's address; after a change of its password, run `cluster-os mount add` again",
  },
  "gpu-without-driver": {
    severity: "warning",
    means: "SLURM does not offer this GPU to jobs",
    remedy:
      "for NVIDIA, `cluster-os gpu install`; otherwise install the vendor's driver and firmware, and reboot",
  },
  "jobs-not-confined": {
    severity: "warning",
    means: "a job can take the memory, cores and GPUs of other jobs, and can leave processes behind",
    remedy: `\`cluster-os kubectl patch slurmcluster default --type=merge --patch '{"spec":{"jobConfinement":"Enabled"}}'\`; no job starts until the running ones have ended`,
  },
  "slurm-node-unhealthy": {
    severity: "error",
    means: "SLURM starts no jobs on this node, and resumes it once the cause is gone",
    remedy: "free space on a full disk; for a GPU or a read-only disk, read `journalctl --dmesg` and reboot",
  },
  "slurm-node-drained": {
    severity: "warning",
    means: "a job failed to start or end here; the node is retried, unless your own Prolog or Epilog failed",
    remedy: "read /var/log/slurm/slurmd.log; to retry now, run `scontrol update NodeName=NAME State=RESUME`",
  },
  "mpi-not-direct": {
    severity: "warning",
    means: "MPI uses the mesh although `spec.mpiNetwork` is Direct",
    remedy: "follow the advice in the message, or set it to Mesh",
  },
  "network-policies-not-enforced": {
    severity: "warning",
    means: "pods on some nodes accept traffic that a NetworkPolicy forbids",
    remedy: "upgrade all nodes, and read the log that the message names",
  },
  "network-policies-off": {
    severity: "warning",
    means: "NetworkPolicies are accepted but have no effect",
    remedy: `\`cluster-os kubectl patch clusterconfiguration cluster --type=merge --patch '{"spec":{"networkPolicies":"Enabled"}}'\`; existing policies then take effect`,
  },
  "ingress-not-served": {
    severity: "warning",
    means: "a web application cannot be opened under its name",
    remedy:
      "follow the advice in the message; `cluster-os kubectl describe ingress -A` shows each Ingress's events",
  },
  "ingress-off": {
    severity: "warning",
    means: "Ingresses are accepted, but Cluster-OS does not serve them",
    remedy: `\`cluster-os kubectl patch clusterconfiguration cluster --type=merge --patch '{"spec":{"ingress":"Enabled"}}'\`; existing Ingresses then become reachable from the LAN`,
  },
  "load-balancers-off": {
    severity: "warning",
    means: "Services of type LoadBalancer get no address from Cluster-OS",
    remedy: `\`cluster-os kubectl patch clusterconfiguration cluster --type=merge --patch '{"spec":{"loadBalancers":"Enabled"}}'\`; existing Services then open their ports to the LAN`,
  },
  "fixed-job-share": {
    severity: "warning",
    means:
      "small nodes have little room for pods and none for the system, whereas the default split reserves the system's needs first",
    remedy: `while no jobs run: \`cluster-os kubectl patch slurmcluster default --type=merge --patch '{"spec":{"resources":{"cpuPercent":null,"memoryPercent":null}}}'\``,
  },
  "end-of-support": {
    severity: "warning",
    means: "a version keeps running after its end of support, but gets no more regular security fixes",
    remedy:
      "for Kubernetes and etcd, run `cluster-os upgrade kubernetes` with a newer package; for Node.js and Debian, move to a newer Cluster-OS release",
  },
  other: {
    severity: "warning",
    means: "bootstrap reports a problem that has no finding of its own",
    remedy: "follow the advice in the message",
  },
  "backup-damaged": {
    severity: "error",
    means: "some files cannot be restored, not even from new backups, and no backup expires",
    remedy: "run `cluster-os backup repair` on a server; if the damage returns, replace the target",
  },
} as const satisfies Readonly<Record<string, CatalogueEntry>>;

export interface CatalogueEntry {
  readonly severity: "error" | "warning";
  /** Why it matters. Completes "this means that". */
  readonly means: string;
  readonly remedy: string;
}

export type FindingKind = keyof typeof CATALOGUE;

export interface Finding {
  readonly kind: FindingKind;
  readonly severity: "error" | "warning";
  /** What was observed on this node. */
  readonly what: string;
  readonly why: string;
  readonly remedy: string;
}

/** Creates a finding. `change` overrides the catalogue's entry. */
export function finding(
  kind: FindingKind,
  what: string,
  change: Partial<Pick<Finding, "severity" | "why" | "remedy">> = {},
): Finding {
  const { severity, means, remedy } = CATALOGUE[kind];
  return { kind, severity, what, why: means, remedy, ...change };
}

/** The table of docs/reference/doctor.md. */
export function catalogueTable(): string {
  const rows = (Object.entries(CATALOGUE) as [FindingKind, CatalogueEntry][]).map(
    ([kind, { severity, means, remedy }]) => `| \`${kind}\` | ${severity} | ${means} | ${remedy} |`,
  );
  return ["| Finding | Severity | Meaning | What to do |", "| --- | --- | --- | --- |", ...rows, ""].join(
    "\n",
  );
}
