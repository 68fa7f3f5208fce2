/** A failed Kubernetes operation. The message names the operation, the step and the log to read. */
export class KubernetesError extends Error {
  override readonly name = "KubernetesError";
}
