import { randomUUID } from "node:crypto";
import type { ClusterNodeObject } from "@cluster-os/api";
import { ApiOutageError, hasStartingServer, isOutage, reasonOf } from "./api-outage.ts";
import { CommandError, type Context } from "./command.ts";
import { observe } from "./site.ts";
import type { Captured, Machine, Observation } from "./machines.ts";
import { waitForApi } from "./wait-for-api.ts";
import { isMember } from "./best-informed.ts";

/** The administrator's kubeconfig, which exists only on servers. */
export const ADMIN_KUBECONFIG = "/etc/kubernetes/admin.conf";
/** The only kubeconfig that a worker has. */
export const KUBELET_KUBECONFIG = "/etc/kubernetes/kubelet.conf";

/** Identifies the command that created an object. */
const REQUEST_ANNOTATION = "cluster-os.dev/request-id";

interface NewObject {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
}

/** Builds a kubectl command line that runs as the administrator. */
export function kubectlCommand(args: readonly string[]): readonly string[] {
  return ["kubectl", `--kubeconfig=${ADMIN_KUBECONFIG}`, ...args];
}

/**
 * Runs kubectl as the administrator, with `input` as JSON on its standard input. Throws if the API does not
 * respond.
 */
export async function tryKubectl(
  server: Machine,
  args: readonly string[],
  input?: object,
): Promise<Captured> {
  const command = kubectlCommand([...args, "--request-timeout=30s"]);
  const result = await server.capture(command, input && { input: JSON.stringify(input) });
  if (result.exitCode !== 0 && isOutage(result.stderr)) throw new ApiOutageError(reasonOf(result.stderr));
  return result;
}

/**
 * Like `tryKubectl`, but retries during an outage. An attempt without a response may have been applied, so
 * Conflict, AlreadyExists and NotFound can be the result of the caller's own change.
 */
export function captureKubectl(
  server: Machine,
  context: Context,
  args: readonly string[],
  input?: object,
): Promise<Captured> {
  return waitForApi(context, () => tryKubectl(server, args, input));
}

/** Creates a cluster-scoped object. AlreadyExists is an error only if the object is not from an earlier attempt of this call. */
export async function createObject(
  server: Machine,
  context: Context,
  resource: string,
  object: NewObject,
): Promise<Captured> {
  const id = randomUUID();
  const { metadata } = object;
  const marked = {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [REQUEST_ANNOTATION]: id } },
  };
  const created = await captureKubectl(server, context, ["create", "--filename=-"], marked);
  if (!created.stderr.includes("(AlreadyExists)")) return created;
  const live = await captureKubectl(server, context, ["get", resource, metadata.name, "--output=json"]);
  if (live.exitCode !== 0) return live;
  return (JSON.parse(live.stdout) as NewObject).metadata.annotations?.[REQUEST_ANNOTATION] === id
    ? live
    : created;
}

/** Passes on what kubectl printed, and returns its exit code. */
export function relay({ exitCode, stdout, stderr }: Captured, context: Context): number {
  context.stdout.write(stdout);
  context.stderr.write(stderr);
  return exitCode;
}

/** The output of a command that succeeded. Otherwise throws "cannot WHAT" with the reason. */
export function outputOf(what: string, { exitCode, stdout, stderr }: Captured, program: string): string {
  if (exitCode === 0) return stdout;
  const reason = reasonOf(stderr);
  let hint = `${program} status`;
  if (/permission denied/i.test(reason)) hint = "run the command as root";
  if (reason.includes("doesn't have a resource type")) hint = "upgrade the package cluster-os on all servers";
  throw new CommandError(`cannot ${what}: ${reason}`, { hint });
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

/** Lists all ClusterNodes. Returns undefined while the API does not respond. */
export async function listClusterNodes(server: Machine): Promise<readonly ClusterNodeObject[] | undefined> {
  const { exitCode, stdout } = await server.capture(kubectlCommand(["get", "clusternodes", "--output=json"]));
  if (exitCode !== 0) return undefined;
  return (JSON.parse(stdout) as { readonly items: readonly ClusterNodeObject[] }).items;
}
