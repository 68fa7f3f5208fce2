import type { KubeClient } from "@cluster-os/kube";
import { explainFailure } from "./api-errors.ts";
import type { Context } from "./context.ts";
import type { Host } from "./hosts.ts";
import { ADMIN_KUBECONFIG } from "./kubectl.ts";
import { waitForApi } from "./wait-for-api.ts";

export type ApiCall<T> = (client: KubeClient) => Promise<T>;

export interface CallOptions {
  /** Completes "cannot ..." in an error. */
  readonly what: string;
  /** For the hint of an error. Without it, there is none. */
  readonly program?: string;
  /** Defaults to the administrator's kubeconfig, which only servers have. */
  readonly kubeconfig?: string | undefined;
  /** Defaults to 30. */
  readonly timeoutSeconds?: number;
}

/** Calls the Kubernetes API from a host, once. Throws an `ApiOutageError` if the API does not respond. */
export async function tryApi<T>(host: Host, options: CallOptions, call: ApiCall<T>): Promise<T> {
  const { what, program, kubeconfig = ADMIN_KUBECONFIG, timeoutSeconds = 30 } = options;
  try {
    return await call(await host.kubernetes({ kubeconfig, timeoutMs: timeoutSeconds * 1000 }));
  } catch (error) {
    throw explainFailure(error, what, program);
  }
}

/**
 * Calls the API as the administrator, and repeats `call` during an outage. An attempt without a response may have been applied,
 * so Conflict, AlreadyExists and NotFound can be the result of the caller's own change.
 */
export function callApi<T>(server: Host, context: Context, what: string, call: ApiCall<T>): Promise<T> {
  return waitForApi(context, () => tryApi(server, { what, program: context.program }, call));
}
