import { apiVersionOf, type ResourceDefinition } from "@cluster-os/api";
import { ApiOutageError, isOutage, reasonOf } from "./api-outage.ts";
import { CommandError } from "./command.ts";
import { ADMIN_KUBECONFIG } from "./kubectl.ts";
import type { Machine } from "./machines.ts";

export interface ObjectQuery {
  readonly resource: ResourceDefinition;
  /** Without a name, the result is the list of all objects. */
  readonly name?: string;
  /** Defaults to the administrator's kubeconfig, which only servers have. */
  readonly kubeconfig?: string;
  /** Defaults to 4. */
  readonly timeoutSeconds?: number;
}

/** Reads a cluster-scoped object with a node's kubectl. Returns undefined if it or its CRD does not exist. */
export async function readObject<T>(machine: Machine, query: ObjectQuery): Promise<T | undefined> {
  const { resource, name, kubeconfig = ADMIN_KUBECONFIG, timeoutSeconds = 4 } = query;
  const path = `/apis/${apiVersionOf(resource)}/${resource.plural}${name === undefined ? "" : `/${name}`}`;
  const timeout = `--request-timeout=${timeoutSeconds}s`;
  const { exitCode, stdout, stderr } = await machine.capture([
    ...["kubectl", `--kubeconfig=${kubeconfig}`, timeout, "get", `--raw=${path}`],
  ]);
  if (exitCode === 0) return JSON.parse(stdout) as T;
  if (stderr.includes("(NotFound)")) return undefined;
  const Failure = isOutage(stderr) ? ApiOutageError : CommandError;
  throw new Failure(`cannot read ${resource.plural}: ${reasonOf(stderr)}`);
}
