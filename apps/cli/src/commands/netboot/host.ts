import { netbootHost, type NetbootHost } from "@cluster-os/netboot";
import type { Context } from "../../cluster/context.ts";
import { ADMIN_KUBECONFIG, kubeletKubeconfig } from "../../cluster/kubectl.ts";

export function systemHost({ version, localHost, stderr }: Context): NetbootHost {
  return netbootHost({
    version,
    log: (message) => stderr.write(`${message}\n`),
    api: () => localHost.api(),
    kubernetes: async (isServer) =>
      localHost.kubernetes({
        kubeconfig: isServer ? ADMIN_KUBECONFIG : await kubeletKubeconfig(localHost),
        timeoutMs: 30_000,
      }),
  });
}
