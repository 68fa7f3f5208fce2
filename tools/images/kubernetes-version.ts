import { execa } from "execa";

/** Returns the Kubernetes version of a hyperkube binary, for example "v1.34.4". */
export async function kubernetesVersion(hyperkube: string): Promise<string> {
  const { stdout } = await execa(hyperkube, ["kubeadm", "version", "--output=short"]);
  return stdout.trim();
}
