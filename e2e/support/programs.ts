import type { Machine } from "@cluster-os/lab";

/** A process on a machine: a unit's main process, or one that is found by its name. */
export type Program =
  | "cluster-os-bootstrap"
  | "cluster-os-node-agent"
  | "cluster-os-balancer"
  | "cluster-os-slurmctld"
  | "cluster-os-ceph-mds"
  | "cluster-os-ceph-osd"
  | "containerd"
  | "kubelet"
  | "slurmd"
  | "etcd"
  | "kube-apiserver"
  | "wireguard-go";

/** Kills or freezes a process. Returns the PIDs that were signaled, or none if it does not run. */
export async function signalProgram(
  machine: Machine,
  program: Program,
  name: "KILL" | "STOP",
): Promise<readonly string[]> {
  const pids = await pidsOf(machine, program);
  await signal(machine, pids, name);
  return pids;
}

/** Resumes frozen processes. */
export function thaw(machine: Machine, pids: readonly string[]): Promise<void> {
  return signal(machine, pids, "CONT");
}

/** Freezes every process of a machine except init, until {@link thawAll}. The kernel keeps running. */
export function freezeAll(machine: Machine): Promise<string> {
  return machine.run(["sh", "-c", "kill -s STOP -- -1"]);
}

export function thawAll(machine: Machine): Promise<string> {
  return machine.run(["sh", "-c", "kill -s CONT -- -1"]);
}

async function signal(machine: Machine, pids: readonly string[], name: string): Promise<void> {
  // Ignore failures: a process may have exited meanwhile.
  if (pids.length > 0) await machine.exec(["kill", `-${name}`, ...pids]);
}

async function pidsOf(machine: Machine, program: Program): Promise<readonly string[]> {
  const isPodOrChild = program === "etcd" || program === "kube-apiserver" || program === "wireguard-go";
  const command = isPodOrChild
    ? ["pidof", program]
    : ["systemctl", "show", "--property=MainPID", "--value", program];
  const { stdout } = await machine.exec(command);
  return stdout.split(/\s+/).filter((pid) => /^[1-9]\d*$/.test(pid));
}
