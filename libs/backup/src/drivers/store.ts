/** The setting, the Secret and the record of backups in the Kubernetes API. */
import {
  BACKUP_OBJECT,
  BACKUP_RECORD_ENTRY,
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  parseBackupRecord,
  type BackupRecord,
  type BackupSettings,
  type ClusterConfigurationSpec,
  type ProxySettings,
} from "@cluster-os/api";
import type { KubeClient, KubeObject } from "@cluster-os/kube";
import { unlessConflict } from "@cluster-os/kube/error";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";

const CONFIGURATIONS = resourceOfDefinition<KubeObject & { readonly spec: ClusterConfigurationSpec }>(
  ClusterConfiguration,
);
const CONFIGURATION = { name: CLUSTER_CONFIGURATION_NAME };

export interface Api {
  call<T>(what: string, call: (client: KubeClient) => Promise<T>): Promise<T>;
}

export type BackupSecret = Readonly<
  Partial<
    Record<
      | "password"
      | "previousPassword"
      | "sshKey"
      | "knownHosts"
      | "accessKeyId"
      | "secretAccessKey"
      | "region"
      | "caCertificate",
      string
    >
  >
>;

export interface Stored {
  readonly settings: BackupSettings | undefined;
  readonly secret: BackupSecret;
  readonly clusterId: string;
  readonly proxy: ProxySettings | undefined;
}

export function readStored(api: Api): Promise<Stored> {
  return api.call("read the backup settings", async (client) => {
    const [{ spec }, secret, { metadata }] = await Promise.all([
      client.get(CONFIGURATIONS, CONFIGURATION),
      client.find(RESOURCES.secret, BACKUP_OBJECT),
      client.get(RESOURCES.namespace, { name: "kube-system" }),
    ]);
    const entries = Object.entries(secret?.data ?? {}).map(
      ([key, value]) => [key, Buffer.from(value, "base64").toString().trim()] as const,
    );
    return {
      settings: spec.backup,
      secret: Object.fromEntries(entries),
      clusterId: metadata.uid ?? "",
      proxy: spec.proxy,
    };
  });
}

export function requireSettings({ settings }: Stored): BackupSettings {
  if (settings) return settings;
  throw new CommandError("backups are not set up", { hint: "cluster-os backup setup TARGET" });
}

export function storeSecret(api: Api, values: BackupSecret): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
  );
  return api.call("store the backup credentials", async (client) => {
    await unlessConflict(
      client.create(RESOURCES.secret, { apiVersion: "v1", kind: "Secret", metadata: BACKUP_OBJECT }),
    );
    await client.patch(RESOURCES.secret, BACKUP_OBJECT, { data });
  });
}

export async function storeSettings(api: Api, backup: BackupSettings): Promise<void> {
  const { spec } = await api.call("change the ClusterConfiguration", (client) =>
    client.patch(CONFIGURATIONS, CONFIGURATION, { spec: { backup } }),
  );
  if (spec.backup === undefined)
    throw new CommandError("the cluster does not support backups until its upgrade has finished", {
      hint: "cluster-os upgrade status",
    });
}

export function readRecord(api: Api): Promise<BackupRecord | undefined> {
  return api.call("read the backup record", async (client) =>
    parseBackupRecord((await client.find(RESOURCES.configMap, BACKUP_OBJECT))?.data?.[BACKUP_RECORD_ENTRY]),
  );
}

/** Replaces the record atomically, unless `change` returns undefined. After a conflict, it calls `change` again. */
export function changeRecord(
  api: Api,
  change: (record: BackupRecord | undefined) => BackupRecord | undefined,
): Promise<BackupRecord | undefined> {
  return api.call("change the backup record", async (client) => {
    for (;;) {
      const live = await client.find(RESOURCES.configMap, BACKUP_OBJECT);
      const record = change(parseBackupRecord(live?.data?.[BACKUP_RECORD_ENTRY]));
      if (record === undefined) return undefined;
      const data = { [BACKUP_RECORD_ENTRY]: JSON.stringify(record) };
      const write = live
        ? client.replace(RESOURCES.configMap, { ...live, data })
        : client.create(RESOURCES.configMap, {
            apiVersion: "v1",
            kind: "ConfigMap",
            metadata: BACKUP_OBJECT,
            data,
          });
      if (await unlessConflict(write)) return record;
    }
  });
}
