import { ApiOutageError } from "./api-errors.ts";
import { CommandError, type Context } from "./command.ts";
import { observe } from "./site.ts";
import type { Machine, Observation } from "./machines.ts";
import { waitForApi } from "./wait-for-api.ts";
import { hasStartingServer, isMember } from "./best-informed.ts";

/** The administrator's kubeconfig, which exists only on servers. */
export const ADMIN_KUBECONFIG = "/etc/kubernetes/admin.conf";
/** The only kubeconfig that a worker has. */
export const KUBELET_KUBECONFIG = "/etc/kubernetes/kubelet.conf";

/** Builds a kubectl command line that runs as the administrator. */
export function kubectlCommand(args: readonly string[]): readonly string[] {
  return ["kubectl", `--kubeconfig=${ADMIN_KUBECONFIG}`, ...args];
}

/** Returns a ready server, which has the administrator's kubeconfig, if there is one. */
export function pickServer(
  machines: readonly Machine[],
  observations: readonly Observation[],
): Machine | undefined {
  const servers = observations.filter(
    ({ status }) => status?.role === "server" && status.kubernetes.state === "ready" && isMember(status),
  );
  return machines.find(({ name }) => name === servers[0]?.machine);
}

/** Like `pickServer`, but throws an error that explains why there is none. */
export async function findServer(machines: readonly Machine[], context: Context): Promise<Machine> {
  const observations = await observe(machines);
  const server = pickServer(machines, observations);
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
export function waitForServer(machines: readonly Machine[], context: Context): Promise<Machine> {
  return waitForApi(context, () => findServer(machines, context));
}
