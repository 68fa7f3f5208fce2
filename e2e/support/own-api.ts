import type { Machine } from "@cluster-os/lab";

/**
 * kubectl on one server, by its own balancer: what it printed, or undefined. It is answered by whichever API server this
 * machine reaches.
 */
export async function kubectlOn(
  machine: Machine | undefined,
  args: readonly string[],
): Promise<string | undefined> {
  const { exitCode, stdout } = (await machine?.exec([
    ...["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--request-timeout=5s"],
    ...args,
  ])) ?? { exitCode: 1, stdout: "" };
  return exitCode === 0 ? stdout : undefined;
}

let written = 0;

/** Whether the API takes a write on this server. */
export async function writes(machine: Machine | undefined): Promise<boolean> {
  written += 1;
  return (await kubectlOn(machine, ["create", "configmap", `written-${written}`])) !== undefined;
}
