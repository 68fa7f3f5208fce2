/** Reconciles the StorageClass, the ConfigMap of directories and the PersistentVolumes, all under one key. */
import {
  DIRECTORIES_CONFIG_MAP,
  DIRECTORIES_KEY,
  directoriesOf,
  type DirectoriesSpec,
  MANAGED_BY,
  NAMESPACE,
  SHARED_FILESYSTEM_NAME,
  type SharedFilesystemObject,
  WORKSPACE_OPERATOR_NAME,
} from "@cluster-os/api";
import { feed, KubeError, keyOf, removeFinalizer, RESOURCES } from "@cluster-os/kube";
import { again, DONE } from "@cluster-os/reconcile";
import type { WorkspaceContext } from "../context.ts";
import { planGroupFolders, planHomes } from "./homes.ts";
import { CLAIMS, STORAGE_CLASSES, VOLUMES } from "./objects.ts";
import { type Notice, planVolumes, VOLUME_FINALIZER, type VolumeAction } from "./plan.ts";
import { missingStorageClass } from "./storage-class.ts";

/** The API deletes an event after an hour, so a claim that still waits gets it again. */
const REPEAT_NOTICE_MS = 10 * 60_000;

export function addProvisioner(context: WorkspaceContext): void {
  const { client, clusterNodes, clusterUsers, clusterGroups, sharedFilesystems, claims, volumes } = context;
  const classes = context.storageClasses;
  const configMaps = context.watch(RESOURCES.configMap, {
    selection: { namespace: NAMESPACE, fieldSelector: `metadata.name=${DIRECTORIES_CONFIG_MAP}` },
  });
  const notify = createNotifier(context);

  async function publish(spec: DirectoriesSpec, signal: AbortSignal): Promise<void> {
    const metadata = { name: DIRECTORIES_CONFIG_MAP, namespace: NAMESPACE, labels: MANAGED_BY };
    const text = JSON.stringify(spec);
    if (configMaps.store.get(keyOf(metadata))?.data?.[DIRECTORIES_KEY] === text) return;
    const configMap = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { [DIRECTORIES_KEY]: text } };
    await client.apply(RESOURCES.configMap, configMap, {
      fieldManager: WORKSPACE_OPERATOR_NAME,
      force: true,
      signal,
    });
  }

  const controller = context.addController("volumes", async (_key, signal) => {
    const filesystem = sharedFilesystems.store.get(SHARED_FILESYSTEM_NAME);
    const plan = planVolumes({
      classes: classes.store.list(),
      claims: claims.store.list(),
      volumes: volumes.store.list(),
      report: directoriesOf(clusterNodes.store.list()),
      outage: outageOf(filesystem),
    });
    notify(plan.notices);
    if (filesystem === undefined) return DONE;
    const homes = planHomes(clusterUsers.store.list(), filesystem.spec?.defaultHomeQuota);
    const groups = planGroupFolders(clusterGroups.store.list());
    const storageClass = filesystem.spec?.disabled ? undefined : missingStorageClass(classes.store.list());
    // One write that fails must not hold up the others.
    const errors: unknown[] = [];
    const attempt = (write: Promise<unknown>): Promise<unknown> =>
      write.catch((error: unknown) => isOutdated(error) || errors.push(error));
    await attempt(
      publish(
        { version: 1, homes, groups, volumes: plan.volumes, removeVolumes: plan.removeVolumes },
        signal,
      ),
    );
    if (storageClass !== undefined) await attempt(client.create(STORAGE_CLASSES, storageClass, { signal }));
    for (const action of plan.actions) await attempt(applyAction(context, action, signal));
    if (errors.length > 0) throw errors[0];
    return plan.notices.length > 0 ? again(REPEAT_NOTICE_MS) : DONE;
  });

  const map = (): readonly string[] => ["all"];
  feed(classes, controller, { map });
  feed(claims, controller, { map });
  feed(volumes, controller, { map });
  feed(configMaps, controller, { map });
  feed(clusterUsers, controller, { map });
  feed(clusterGroups, controller, { map });
  feed(sharedFilesystems, controller, { map });
  feed(clusterNodes, controller, { map: (node) => (node.status?.storage?.directories ? map() : []) });
}

/** Whether a write failed because a cache was behind. The change that it missed starts another reconcile. */
function isOutdated(error: unknown): boolean {
  return error instanceof KubeError && error.status === 409;
}

function outageOf(filesystem: SharedFilesystemObject | undefined): string | undefined {
  if (filesystem === undefined)
    return "There is no shared file system. Install the package cluster-os-storage on the nodes.";
  if (filesystem.spec?.disabled)
    return "The shared file system is disabled. Remove spec.disabled from the SharedFilesystem.";
  const ready = filesystem.status?.conditions?.find(({ type }) => type === "Ready");
  if (ready?.status === "True") return undefined;
  return "The shared file system is not ready. See `kubectl describe sharedfilesystem`.";
}

export function createNotifier({ events, clock }: WorkspaceContext): (notices: readonly Notice[]) => void {
  let sent = new Map<string, number>();
  return (notices) => {
    const now = clock.now();
    const current = new Map<string, number>();
    for (const { claim, ...event } of notices) {
      const key = `${claim.metadata.uid} ${event.note}`;
      const sentAt = sent.get(key) ?? -Infinity;
      const isDue = now - sentAt >= REPEAT_NOTICE_MS;
      if (isDue) events.record(claim, { ...event, action: "Provision" });
      current.set(key, isDue ? now : sentAt);
    }
    sent = current;
  };
}

export async function applyAction(
  { client, events }: WorkspaceContext,
  action: VolumeAction,
  signal: AbortSignal,
): Promise<unknown> {
  switch (action.kind) {
    case "create-volume": {
      await client.create(VOLUMES, action.volume, { signal });
      const note = `Created the volume ${action.volume.metadata.name}.`;
      return events.record(action.claim, {
        type: "Normal",
        reason: "ProvisioningSucceeded",
        action: "Provision",
        note,
      });
    }
    case "grow-volume": {
      const { metadata } = action.volume;
      const patch = {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { capacity: { storage: action.size } },
      };
      return client.patch(VOLUMES, metadata, patch, { signal });
    }
    case "grow-claim": {
      const { metadata } = action.claim;
      const patch = {
        metadata: { resourceVersion: metadata.resourceVersion },
        status: { capacity: { storage: action.size } },
      };
      await client.patch(CLAIMS, metadata, patch, { subresource: "status", signal });
      const note = `The volume's size is now ${action.size}.`;
      return events.record(action.claim, {
        type: "Normal",
        reason: "VolumeResizeSuccessful",
        action: "Resize",
        note,
      });
    }
    case "delete-volume":
      return client.delete(VOLUMES, action.volume.metadata, { signal });
    case "remove-finalizer":
      return removeFinalizer(client, VOLUMES, action.volume, VOLUME_FINALIZER, { signal });
    default:
      return action satisfies never;
  }
}
