import { availableParallelism } from "node:os";
import type { Machine } from "@cluster-os/lab";
import { execa } from "execa";

/** Signals all Kubernetes processes on a machine: the kubelet, containerd and all pods, including the API server and etcd. */
const SIGNAL_KUBERNETES =
  'for one in /proc/[0-9]*; do grep -qsE "/(kubepods|kubelet.service|containerd.service)" $one/cgroup && kill -s "$0" "${one#/proc/}"; done; true';

/**
 * Pins the daemons that a submission needs to the CPUs $0, and all other processes to $1. Ignores processes that exit meanwhile.
 */
const SET_AFFINITY = `
for one in /proc/[0-9]*; do
  case "$(cat $one/comm 2>/dev/null)" in
    slurmctld | munged | wireguard-go) list=$0 ;;
    *) list=$1 ;;
  esac
  taskset --all-tasks --cpu-list --pid "$list" "\${one#/proc/}" >/dev/null 2>&1
done
true`;

/**
 * Runs `work` with the host's first CPU dedicated to SLURM: slurmctld, munged, wireguard-go and the commands that `work` runs in
 * machines. Replication uses the other CPUs, so the two do not compete, as on separate hosts. Kubernetes is paused meanwhile and
 * SLURM runs without the API, so `work` must be short.
 */
export async function withDedicatedCpu<T>(machines: readonly Machine[], work: () => Promise<T>): Promise<T> {
  const last = availableParallelism() - 1;
  if (last < 1) throw new Error("this host has one CPU; SLURM and the rest need one each");
  const everywhere = (script: string, ...args: readonly string[]): Promise<unknown> =>
    Promise.all(machines.map((machine) => machine.run(["sh", "-c", script, ...args])));
  // Commands in machines are children of this process, and inherit its CPU affinity.
  const setOwn = (list: string): Promise<unknown> =>
    execa("taskset", ["--all-tasks", "--cpu-list", "--pid", list, String(process.pid)]);
  try {
    await everywhere(SET_AFFINITY, "0", `1-${last}`);
    await everywhere(SIGNAL_KUBERNETES, "STOP");
    await setOwn("0");
    return await work();
  } finally {
    await setOwn(`0-${last}`);
    await everywhere(SIGNAL_KUBERNETES, "CONT");
    await everywhere(SET_AFFINITY, `0-${last}`, `0-${last}`);
  }
}
