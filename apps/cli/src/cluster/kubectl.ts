import { KUBELET_KUBECONFIGS } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { ApiOutageError } from "./api-errors.ts";
import { hasStartingServer, isMember } from "./best-informed.ts";
import type { Context } from "./context.ts";
import type { Host, Observation } from "./hosts.ts";
import { readFrom } from "./read.ts";
import { observe } from "./site.ts";
import { waitForApi } from "./wait-for-api.ts";

/** The administrator's kubeconfig, which exists only on servers. */
export const ADMIN_KUBECONFIG = "/etc/kubernetes/admin.conf";

/** Returns the path of the kubelet's kubeconfig, which depends on the node's distribution. */
export async function kubeletKubeconfig(host: Host): Promise<string> {
  const { kubeadm, k3s } = KUBELET_KUBECONFIGS;
  return (await readFrom(host, ["ls", k3s]))?.trim() === k3s ? k3s : kubeadm;
}

/** Builds a kubectl command line that runs as the administrator. */
export function kubectlCommand(args: readonly string[]): readonly string[] {
  return ["kubectl", `--kubeconfig=${ADMIN_KUBECONFIG}`, ...args];
}

/** Returns a ready server, which has the administrator's kubeconfig, if there is one. */
export function pickServer(hosts: readonly Host[], observations: readonly Observation[]): Host | undefined {
  const servers = observations.filter(
    ({ status }) => status?.role === "server" && status.kubernetes.state === "ready" && isMember(status),
  );
  return hosts.find(({ name }) => name === servers[0]?.machine);
}

/** Like `pickServer`, but throws an error that explains why there is none. */
export async function findServer(hosts: readonly Host[], context: Context): Promise<Host> {
  const observations = await observe(hosts);
  const server = pickServer(hosts, observations);
  if (server !== undefined) return server;
  const [only] = observations;
  if (observations.length === 1 && only?.status?.role === "worker") {
    const names = only.status.controlPlane.voters.map(({ name }) => name).join(", ");
    throw new CommandError("this node is a worker, and only servers have the administrator's kubeconfig", {
      hint: `run it on a server: ${names}`,
    });
  }
  const statusError = observations.length === 1 ? only?.statusError : undefined;
  const Failure = hasStartingServer(observations) ? ApiOutageError : CommandError;
  throw new Failure(statusError ?? "cannot run kubectl: no server is ready", {
    hint: `${context.program} status`,
  });
}

/** Like `findServer`, but waits for a server that is starting. */
export function waitForServer(hosts: readonly Host[], context: Context): Promise<Host> {
  return waitForApi(context, () => findServer(hosts, context));
}
