import type { ClusterNodeObject } from "@cluster-os/api";
import { CommandError, type Context } from "./command.ts";
import { observe } from "./site.ts";
import type { Captured, Machine, Observation } from "./machines.ts";
import { isMember } from "./witness.ts";

/** Where kubeadm keeps the administrator's access; servers only. */
export const ADMIN_KUBECONFIG = "/etc/kubernetes/admin.conf";
/** The only access that a worker has. */
export const KUBELET_KUBECONFIG = "/etc/kubernetes/kubelet.conf";

/** kubectl as the administrator, with these arguments. */
export function kubectlCommand(args: readonly string[]): readonly string[] {
  return ["kubectl", `--kubeconfig=${ADMIN_KUBECONFIG}`, ...args];
}

/** Runs kubectl as the administrator, with `input` as JSON on its standard input. */
export function captureKubectl(server: Machine, args: readonly string[], input?: object): Promise<Captured> {
  const command = kubectlCommand([...args, "--request-timeout=30s"]);
  return server.capture(command, input && { input: JSON.stringify(input) });
}

/** The output of a command that succeeded. Otherwise throws "cannot WHAT" with the reason. */
export function outputOf(what: string, { exitCode, stdout, stderr }: Captured, program: string): string {
  if (exitCode === 0) return stdout;
  const reason = stderr.trim().split("\n").at(-1) ?? "";
  let hint = `${program} status`;
  if (/permission denied/i.test(reason)) hint = "run the command as root";
  if (reason.includes("doesn't have a resource type")) hint = "upgrade the package cluster-os on all servers";
  throw new CommandError(`cannot ${what}: ${reason}`, { hint });
}

/** A machine that runs an API server and holds the administrator's access, if there is one. */
export function pickServer(
  machines: readonly Machine[],
  observations: readonly Observation[],
): Machine | undefined {
  const servers = observations.filter(
    ({ status }) => status?.role === "server" && status.kubernetes.state === "ready" && isMember(status),
  );
  return machines.find(({ name }) => name === servers[0]?.machine);
}

/** The same, or an error that says how things stand. */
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
  const silence = observations.length === 1 ? only?.silence : undefined;
  throw new CommandError(silence ?? "cannot run kubectl: no server is ready", {
    hint: `${context.program} status`,
  });
}

/** All ClusterNodes; undefined while the API does not answer. */
export async function listClusterNodes(server: Machine): Promise<readonly ClusterNodeObject[] | undefined> {
  const { exitCode, stdout } = await server.capture(kubectlCommand(["get", "clusternodes", "--output=json"]));
  if (exitCode !== 0) return undefined;
  return (JSON.parse(stdout) as { readonly items: readonly ClusterNodeObject[] }).items;
}
