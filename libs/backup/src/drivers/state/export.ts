import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { tryProgram } from "@cluster-os/host";
import type { AnyObject, KubeClient, Resource } from "@cluster-os/kube";
import { isOutage, KubeError } from "@cluster-os/kube/error";
import { apiVersionOf } from "@cluster-os/kube/resource";
import { describeError } from "@cluster-os/std";
import { delay, writeFileAtomic } from "@cluster-os/std/drivers";
import { exportBlobs } from "./blobs.ts";
import { BLOBS_DIRECTORY, imagesOf, kindOf, STATE_FILE, type ClusterState } from "../../state/format.ts";
import { belongsInBackup, TRANSIENT_KINDS } from "../../state/select.ts";

export interface ExportOptions {
  /** The directories in which this node stores images' blobs. */
  readonly blobStores?: readonly string[];
  readonly nextJobId?: () => Promise<number | undefined>;
}

const LONGEST_PAUSE_MS = 16_000;

interface ApiService {
  readonly spec: { readonly group?: string; readonly version: string; readonly service?: object | null };
}

interface Served {
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
}

/** Writes all that users created, apart from shared files, to `directory`. It holds Secrets afterwards. Warnings name what is missing. */
export async function exportState(
  client: KubeClient,
  directory: string,
  { blobStores, nextJobId = queryNextJobId }: ExportOptions = {},
): Promise<{ readonly warnings: string[] }> {
  const warnings: string[] = [];
  const found: { readonly resource: Resource; readonly items: readonly AnyObject[] }[] = [];
  for (const resource of await discover(client)) {
    const kind = kindOf({ apiVersion: apiVersionOf(resource), kind: resource.kind });
    if (TRANSIENT_KINDS.includes(kind)) continue;
    try {
      const items = await listSelected(client, resource);
      if (items.length > 0) found.push({ resource, items });
    } catch (error) {
      // An application's broken conversion webhook must not stop everyone's backup.
      if (kind === resource.kind) throw error;
      warnings.push(`the backup lacks the ${kind} objects: ${describeError(error)}`);
    }
  }
  const state: ClusterState = {
    version: 1,
    resources: found.map(({ resource }) => resource),
    items: found.flatMap(({ items }) => items),
    nextJobId: await nextJobId(),
  };
  await mkdir(directory, { recursive: true, mode: 0o700 });
  warnings.push(...(await exportBlobs(imagesOf(state.items), join(directory, BLOBS_DIRECTORY), blobStores)));
  await writeFileAtomic(join(directory, STATE_FILE), `${JSON.stringify(state, null, 1)}\n`, { mode: 0o600 });
  return { warnings };
}

/** Lists the kinds that etcd stores, each in its preferred version. Aggregated APIs have their own storage. */
async function discover(client: KubeClient): Promise<readonly Resource[]> {
  const get = <T>(path: string): Promise<T> => client.request<T>(`read ${path}`, { method: "GET", path });
  const services = await get<{ items: ApiService[] }>("/apis/apiregistration.k8s.io/v1/apiservices");
  const aggregated = services.items.filter(({ spec }) => spec.service).map(({ spec }) => spec.group);
  const { groups } = await get<{ groups: { name: string; versions: { version: string }[] }[] }>("/apis");
  const resources = new Map<string, Resource>();
  for (const { name: group, versions } of [{ name: "", versions: [{ version: "v1" }] }, ...groups]) {
    for (const { version } of aggregated.includes(group) ? [] : versions) {
      const served = await get<{ resources: Served[] }>(group ? `/apis/${group}/${version}` : "/api/v1");
      for (const { name: plural, kind, namespaced, verbs } of served.resources) {
        const key = `${plural}.${group}`;
        if (verbs.includes("list") && verbs.includes("create") && !resources.has(key))
          resources.set(key, { group, version, kind, plural, namespaced });
      }
    }
  }
  return [...resources.values()];
}

async function listSelected(client: KubeClient, resource: Resource): Promise<readonly AnyObject[]> {
  const items: AnyObject[] = [];
  let next: string | undefined;
  do {
    const page = await repeatInOutage(() => client.list(resource, { limit: 200, continue: next }));
    for (const object of page.items.filter(belongsInBackup)) {
      const { managedFields: _fields, resourceVersion: _version, ...metadata } = object.metadata;
      items.push({ ...object, metadata });
    }
    next = page.metadata.continue;
  } while (next);
  return items;
}

/** The API also rejects the first list of a rarely used kind, while it fills its cache. */
async function repeatInOutage<T>(read: () => Promise<T>, pauseMs = 250): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof KubeError && isOutage(error)) || pauseMs > LONGEST_PAUSE_MS) throw error;
    await delay(pauseMs);
    return repeatInOutage(read, 2 * pauseMs);
  }
}

/** Undefined without a running SLURM. A restore then relies on the accounting database. */
async function queryNextJobId(): Promise<number | undefined> {
  const shown = await tryProgram("scontrol", ["show", "config"], { timeoutMs: 30_000 }).catch(
    () => undefined,
  );
  const id = /^NEXT_JOB_ID\s*= (\d+)$/m.exec(shown?.stdout ?? "")?.[1];
  return id === undefined ? undefined : Number(id);
}
