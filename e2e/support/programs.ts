import type { Machine } from "@cluster-os/lab";

/** A program in a machine: a unit's main process, or one that runs in a pod of the machine's own. */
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

/** Ends a program as the kernel would, or freezes it. Gives the processes that heard it; none where it does not run. */
export async function signalProgram(
  machine: Machine,
  program: Program,
  name: "KILL" | "STOP",
): Promise<readonly string[]> {
  const pids = await pidsOf(machine, program);
  await signal(machine, pids, name);
  return pids;
}

/** Lets frozen processes go on. */
export function thaw(machine: Machine, pids: readonly string[]): Promise<void> {
  return signal(machine, pids, "CONT");
}

/** Stops every program of a machine but its init, until {@link thawAll}. Its kernel goes on. */
export function freezeAll(machine: Machine): Promise<string> {
  return machine.run(["sh", "-c", "kill -s STOP -- -1"]);
}

export function thawAll(machine: Machine): Promise<string> {
  return machine.run(["sh", "-c", "kill -s CONT -- -1"]);
}

async function signal(machine: Machine, pids: readonly string[], name: string): Promise<void> {
  // One that ended meanwhile hears nothing.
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
