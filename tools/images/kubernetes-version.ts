import { execa } from "execa";

/** Returns the Kubernetes version of a hyperkube binary, for example "v1.34.4", from its build information. */
export async function kubernetesVersion(hyperkube: string): Promise<string> {
  const { stdout } = await execa("go", ["version", "-m", hyperkube]);
  const version = /^\tdep\tk8s\.io\/kubernetes\t(\S+)/m.exec(stdout)?.[1];
  if (version === undefined)
    throw new Error(`${hyperkube} does not contain Kubernetes. Build it with tools/kube/build.sh.`);
  return version;
}
