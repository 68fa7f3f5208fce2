import type { NodePlacement } from "../../distribution.ts";
import { withCorruptionCheck } from "../../render/corruption-check.ts";
import { PATHS } from "../../settings.ts";
import { runningContainers } from "./containers.ts";
import type { Context } from "../context.ts";
import { Etcd, KUBEADM_ETCD } from "../etcd/etcd.ts";
import { replaceManifest } from "./static-pods.ts";

/**
 * To be called before etcd starts on a machine that served. kubeadm has it compare its data with each other member's first, and one
 * that differs stays out. After a power cut they all begin at once, and each waits for the others, which serve nobody either: 8 s for
 * each of them. So it compares only where somebody serves.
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
  // With another manifest it would begin anew.
  if ((await runningContainers(context, ["etcd"], signal)).length > 0) return;
  const found = await Promise.all(
    others.map(({ address }) => etcd.at(`https://${address}:2379`).status(signal)),
  );
  const isServed = found.some((status) => status !== undefined);
  const chosen = withCorruptionCheck(manifest, isServed);
  if (chosen !== manifest) await replaceManifest(host, "etcd", chosen);
}
