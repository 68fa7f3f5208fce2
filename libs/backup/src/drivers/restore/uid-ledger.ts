import {
  ClusterNode,
  formatUidLedger,
  UID_LEDGER_CONFIG_MAP,
  UID_LEDGER_KEY,
  MANAGED_BY,
  NAMESPACE,
  parseUidLedger,
  type ClusterNodeObject,
} from "@cluster-os/api";
import type { ConfigMap, KubeClient } from "@cluster-os/kube";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { partOf, titleOf, type ClusterState } from "../../state/format.ts";
import { LEDGER } from "../../state/select.ts";
import { planUids, type UidChange, type UidPlan } from "../../restore/uids.ts";

const LEDGER_NAME = { namespace: NAMESPACE, name: UID_LEDGER_CONFIG_MAP };

export async function readUidPlan(
  client: KubeClient,
  state: ClusterState,
): Promise<UidPlan & { readonly stored: ConfigMap | undefined }> {
  const saved = partOf<Record<string, string>>(
    state.items.find((item) => titleOf(item) === LEDGER),
    "data",
  );
  const stored = await client.find(RESOURCES.configMap, LEDGER_NAME);
  const nodes = await client.list(resourceOfDefinition<ClusterNodeObject>(ClusterNode));
  const localIds = nodes.items.flatMap(({ status }) => status?.accounts?.localIds ?? []);
  const live = parseUidLedger(stored?.data?.[UID_LEDGER_KEY] ?? "");
  return { ...planUids(parseUidLedger(saved[UID_LEDGER_KEY] ?? ""), live, localIds), stored };
}

/** Records the UIDs before any file has them, so that a user who is added meanwhile does not inherit those files. */
export async function reserveUids(client: KubeClient, state: ClusterState): Promise<readonly UidChange[]> {
  const { changes, added, stored } = await readUidPlan(client, state);
  if (added.length === 0) return changes;
  const data = { [UID_LEDGER_KEY]: formatUidLedger(added) + (stored?.data?.[UID_LEDGER_KEY] ?? "") };
  const metadata = { ...LEDGER_NAME, labels: MANAGED_BY };
  if (stored) await client.replace(RESOURCES.configMap, { ...stored, data });
  else await client.create(RESOURCES.configMap, { apiVersion: "v1", kind: "ConfigMap", metadata, data });
  return changes;
}
