import type { NodePlacement } from "../../distribution.ts";
import { withCorruptionCheck } from "../../render/corruption-check.ts";
import { PATHS, UNITS } from "../../settings.ts";
import { runningContainers } from "./containers.ts";
import { attempt, type Context } from "../context.ts";
import { Etcd, KUBEADM_ETCD } from "../etcd/etcd.ts";
import { replaceManifest } from "./static-pods.ts";

/**
 * Enables etcd's initial corruption check only if another member is serving. Call it before etcd starts on an existing server.
 * With the check, which kubeadm enables, a member compares its data with each peer's and does not start if they differ. After a
 * power cut all members start at once and none is serving, so each would wait 8 s per peer.
 */
export async function chooseCorruptionCheck(
  context: Context,
  { meshAddress, servers }: Pick<NodePlacement, "meshAddress" | "servers">,
  signal: AbortSignal,
): Promise<void> {
  const { host } = context;
  const etcd = await Etcd.open(host, KUBEADM_ETCD);
  const manifest = await host.readFile(`${PATHS.manifests}/etcd.yaml`);
  const others = servers.filter(({ address }) => address !== meshAddress);
  if (!etcd || manifest === undefined || others.length === 0) return;
  // A running kubelet does not replace the pod until it has reached the API, which may need this member.
  if (await attempt(context, "systemctl", ["is-active", "--quiet", UNITS.kubelet], signal)) return;
  // Changing the manifest would restart a running etcd.
  if ((await runningContainers(context, ["etcd"], signal)).length > 0) return;
  const found = await Promise.all(
    others.map(({ address }) => etcd.at(`https://${address}:2379`).status(signal)),
  );
  const isServed = found.some((status) => status !== undefined);
  const chosen = withCorruptionCheck(manifest, isServed);
  if (chosen !== manifest) await replaceManifest(host, "etcd", chosen);
}
