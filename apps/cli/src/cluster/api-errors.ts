/** Explains failed calls of the Kubernetes API, and distinguishes an outage from errors that waiting does not fix. */
import { isOutage, KubeError } from "@cluster-os/kube/error";
import { describeError, CommandError } from "@cluster-os/std";

/** The API did not respond. A request that failed in this way may still have been applied. */
export class ApiOutageError extends CommandError {}

/** A host's kubeconfig, or a file that it refers to, cannot be used. */
export class KubeconfigError extends CommandError {}

/** Turns the failure of an API call into "cannot WHAT: REASON". With `program`, it adds a hint. Other errors pass unchanged. */
export function explainFailure(error: unknown, what: string, program?: string): unknown {
  if (!(error instanceof KubeError || error instanceof KubeconfigError)) return error;
  const message = `cannot ${what}: ${error instanceof KubeError ? reasonOf(error) : error.message}`;
  if (error instanceof KubeError && isOutage(error)) return new ApiOutageError(message);
  return new CommandError(message, program === undefined ? {} : { hint: hintOf(error, program) });
}

function reasonOf({ status, reason, serverMessage, cause }: KubeError): string {
  if (status !== undefined) return `Error from server (${reason}): ${serverMessage ?? `HTTP ${status}`}`;
  return `Unable to connect to the server: ${reason === "Timeout" ? "no response in time" : describeError(cause)}`;
}

function hintOf(error: KubeError | KubeconfigError, program: string): string {
  if (error instanceof KubeError) {
    // The API gives no reason for a path that it does not serve, which means that a CRD is missing.
    if (error.isNotFound && error.reason !== "NotFound")
      return "upgrade the package cluster-os on all servers";
  } else if (error.message.endsWith("Permission denied")) return "run the command as root";
  return `${program} status`;
}
