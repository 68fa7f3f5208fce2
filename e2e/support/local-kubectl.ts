import type { Machine } from "@cluster-os/lab";

/**
 * Runs kubectl on one server through its local balancer, so any API server that the machine reaches may respond. Returns the
 * output, or undefined on failure.
 */
export async function kubectlOn(
  machine: Machine | undefined,
  args: readonly string[],
): Promise<string | undefined> {
  const { exitCode, stdout } = (await machine?.exec([
    ...["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", `--request-timeout=${5 * machine.slowness}s`],
    ...args,
  ])) ?? { exitCode: 1, stdout: "" };
  return exitCode === 0 ? stdout : undefined;
}

let written = 0;

/** Whether the API accepts a write from this server. */
export async function acceptsWrite(machine: Machine | undefined): Promise<boolean> {
  written += 1;
  return (await kubectlOn(machine, ["create", "configmap", `written-${written}`])) !== undefined;
}
