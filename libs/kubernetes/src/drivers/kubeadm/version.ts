import { KubernetesError } from "../../errors.ts";
import { PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";

/** Returns the Kubernetes version of the installed package, for example "v1.34.4". */
export async function installedVersion(
  { host }: Pick<Context, "host">,
  path: string = PATHS.version,
): Promise<string> {
  const content = await host.readFile(path);
  if (content !== undefined) return content.trim();
  throw new KubernetesError(`${path} does not exist: reinstall cluster-os-kubernetes or cluster-os-k3s`);
}

/**
 * Makes the kubelet's unit run the packaged binary from its next start on. Call {@link recordKubeletVersion} afterwards. It uses
 * a hard link, so that a later package does not change the version at the next restart: the kubelet must not be newer than any
 * API server.
 */
export async function linkKubelet({ host }: Pick<Context, "host">): Promise<void> {
  await host.link(PATHS.program, PATHS.kubelet);
}

/** Records the version of the kubelet that is running or is about to start for the first time. */
export async function recordKubeletVersion({ host }: Pick<Context, "host">, version: string): Promise<void> {
  await host.writeFile(PATHS.kubeletVersion, `${version}\n`, 0o644);
}

/** Returns the version that the kubelet's unit runs, or undefined until the kubelet is set up. */
export async function kubeletVersion({ host }: Pick<Context, "host">): Promise<string | undefined> {
  return (await host.readFile(PATHS.kubeletVersion))?.trim();
}
