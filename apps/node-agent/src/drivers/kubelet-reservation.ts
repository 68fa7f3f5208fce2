import { mkdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { systemUnits } from "@cluster-os/host";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";

/** The kubelet's drop-in directory. It is emptied when Kubernetes is removed from the node. */
const DROP_IN_DIRECTORY = "/var/lib/cluster-os/kubelet.conf.d";
/**
 * The drop-in directory of k3s. Its kubelet shares a process with the API server, so it is not restarted, and reads this at its
 * next start.
 */
const K3S_DROP_IN_DIRECTORY = "/var/lib/rancher/k3s/agent/etc/kubelet.conf.d";

const DROP_IN = "50-slurm-jobs.conf";
/** The drop-in that the kubelet was started with. It is written after the restart, so an interrupted change is repeated. */
const STARTED_WITH = "50-slurm-jobs.started-with";

export interface Kubelet {
  readonly directory: string;
  /** Restarts the kubelet if it runs. Its pods keep running. */
  readonly restart: (signal: AbortSignal) => Promise<void>;
}

/** This node's kubelet. With k3s, it cannot be restarted separately. */
export async function localKubelet(k3sDirectory = K3S_DROP_IN_DIRECTORY): Promise<Kubelet> {
  const isK3s = await stat(k3sDirectory).then(
    () => true,
    () => false,
  );
  if (isK3s) return { directory: k3sDirectory, restart: () => Promise.resolve() };
  return {
    directory: DROP_IN_DIRECTORY,
    restart: (signal) => systemUnits.command("try-restart", "kubelet.service", { signal, wait: false }),
  };
}

/** The configured reservation. Undefined if there is none; empty if the kubelet has yet to be restarted with it. */
export async function observeReservation({ directory }: Kubelet): Promise<string | undefined> {
  const [dropIn, startedWith] = await Promise.all(
    [DROP_IN, STARTED_WITH].map((name) => readFileIfExists(join(directory, name))),
  );
  const text = dropIn?.toString("utf8");
  return text === startedWith?.toString("utf8") ? text : "";
}

/** Configures the kubelet with `text`, a partial KubeletConfiguration. */
export async function reserve(
  { directory, restart }: Kubelet,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  await mkdir(directory, { recursive: true });
  await writeFileIfChanged(join(directory, DROP_IN), text, { mode: 0o644 });
  await restart(signal);
  await writeFileIfChanged(join(directory, STARTED_WITH), text, { mode: 0o644 });
}

export async function release({ directory, restart }: Kubelet, signal: AbortSignal): Promise<void> {
  await rm(join(directory, DROP_IN), { force: true });
  await restart(signal);
  await rm(join(directory, STARTED_WITH), { force: true });
}
