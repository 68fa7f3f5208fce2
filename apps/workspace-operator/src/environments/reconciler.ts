/** Applies the decisions: publishes the desired state, and then writes statuses and volumes. */
import { isDeepStrictEqual } from "node:util";
import {
  ARCHITECTURES,
  DEFAULT_ARCHITECTURE,
  ENVIRONMENT_STORAGE_CLASS,
  ENVIRONMENTS_CONFIG_MAP,
  ENVIRONMENTS_DESIRED_KEY,
  environmentsKeyFor,
  MANAGED_BY,
  NAMESPACE,
  parseStorageJson,
  SoftwareEnvironment,
  type Architecture,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import {
  addFinalizer,
  keyOf,
  removeFinalizer,
  resourceOfDefinition,
  RESOURCES,
  when,
  type ConfigMap,
  type Informer,
} from "@cluster-os/kube";
import { again, DONE, type Outcome } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { rejectNewerFormat } from "@cluster-os/std";
import { z } from "zod";
import type { WorkspaceContext } from "../context.ts";
import { STORAGE_CLASSES } from "../volumes/objects.ts";
import { applyAction, createNotifier } from "../volumes/provisioner.ts";
import { desiredFor, planArchitectures, type ArchitecturePlan, type StoredRecords } from "./architectures.ts";
import { planClaims, STORAGE_CLASS } from "./claims.ts";
import { statusEvents } from "./events.ts";
import { liveEnvironment } from "./observed.ts";
import type { Observer } from "./observer.ts";
import { hasDeadline, Records, RECORDS_KEY } from "./records.ts";
import { statusOf } from "./status.ts";

export const SOFTWARE_ENVIRONMENTS = resourceOfDefinition<SoftwareEnvironmentObject>(SoftwareEnvironment);
const FINALIZER = "cluster-os.dev/environment-in-use";
const CONFIG_MAP = { name: ENVIRONMENTS_CONFIG_MAP, namespace: NAMESPACE, labels: MANAGED_BY };
/** Retries and retirements become due without any event. */
const RECHECK_MS = 5000;

/** A cache was behind. The change that it missed starts another reconcile. */
const ignoreOutdated = when(({ status }) => status === 404 || status === 409, undefined);

function readRecords(stored: ConfigMap | undefined): StoredRecords {
  const found = new Map<Architecture, Records>();
  for (const architecture of stored ? ARCHITECTURES : []) {
    const text = stored?.data?.[environmentsKeyFor(RECORDS_KEY, architecture)];
    if (text === undefined && architecture !== DEFAULT_ARCHITECTURE) continue;
    const value = parseStorageJson(text ?? "", z.unknown());
    rejectNewerFormat(`the ConfigMap ${keyOf(CONFIG_MAP)}`, value);
    const records = Records.safeParse(value).data;
    if (!records)
      throw new Error(
        `cannot read the ConfigMap ${keyOf(CONFIG_MAP)}; delete it, and it is restored from the SoftwareEnvironments`,
      );
    found.set(architecture, records);
  }
  return found;
}

export class EnvironmentsReconciler {
  readonly #context: WorkspaceContext;
  readonly #observer: Observer;
  readonly #configMaps: Informer<ConfigMap>;
  readonly #notify: ReturnType<typeof createNotifier>;
  /** The resource version of the ConfigMap that the last write replaced. */
  #replaced: string | undefined;

  constructor(context: WorkspaceContext, observer: Observer, configMaps: Informer<ConfigMap>) {
    this.#context = context;
    this.#observer = observer;
    this.#configMaps = configMaps;
    this.#notify = createNotifier(context);
  }

  async reconcile(signal: AbortSignal): Promise<Outcome> {
    const stored = await this.#read(signal);
    const previous = readRecords(stored);
    const cluster = await this.#observer.observe(previous, signal);
    const plans = planArchitectures(previous, cluster);
    if (!(await this.#publish(stored, plans, signal))) return again(RECHECK_MS);
    // One write that fails must not hold up the others.
    const errors: unknown[] = [];
    const writes = [
      ...cluster.objects.map((one) => () => this.#writeEnvironment(one, plans, signal)),
      ...this.#volumeWrites(plans, signal),
    ];
    for (const write of writes)
      await write()
        .catch(ignoreOutdated)
        .catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
    const environments = plans.flatMap(({ records }) => records.environments);
    if (environments.length === 0) return DONE;
    return again(environments.some(hasDeadline) ? RECHECK_MS : RESYNC_MS);
  }

  async #read(signal: AbortSignal): Promise<ConfigMap | undefined> {
    const cached = this.#configMaps.store.get(keyOf(CONFIG_MAP));
    if (!cached || cached.metadata.resourceVersion !== this.#replaced) return cached;
    return this.#context.client.find(RESOURCES.configMap, CONFIG_MAP, { signal });
  }

  /** Returns false if the ConfigMap has changed since it was read. */
  async #publish(
    stored: ConfigMap | undefined,
    plans: readonly ArchitecturePlan[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client } = this.#context;
    const data: Record<string, string> = {};
    for (const plan of plans) {
      const { architecture } = plan.observed;
      data[environmentsKeyFor(ENVIRONMENTS_DESIRED_KEY, architecture)] = JSON.stringify(
        desiredFor(plan, plans),
      );
      // Parsing puts the keys in a fixed order.
      data[environmentsKeyFor(RECORDS_KEY, architecture)] = JSON.stringify(Records.parse(plan.records));
    }
    const isEmpty = plans.every(({ records }) => records.environments.length === 0);
    if (stored ? isDeepStrictEqual(stored.data, data) : isEmpty) return true;
    const write = stored
      ? client.replace(RESOURCES.configMap, { ...stored, data }, { signal })
      : client.create(
          RESOURCES.configMap,
          { apiVersion: "v1", kind: "ConfigMap", metadata: CONFIG_MAP, data },
          { signal },
        );
    this.#replaced = stored?.metadata.resourceVersion;
    return (await write.catch(ignoreOutdated)) !== undefined;
  }

  async #writeEnvironment(
    observed: SoftwareEnvironmentObject,
    plans: readonly ArchitecturePlan[],
    signal: AbortSignal,
  ): Promise<void> {
    const { client, events } = this.#context;
    const status = statusOf(observed.metadata.name, plans);
    let object = observed;
    if (object.metadata.deletionTimestamp === undefined)
      object = await addFinalizer(client, SOFTWARE_ENVIRONMENTS, object, FINALIZER, { signal });
    else if ((status.architectures ?? [status]).every(({ versions }) => versions?.length === 0))
      return removeFinalizer(client, SOFTWARE_ENVIRONMENTS, object, FINALIZER, { signal });
    if (isDeepStrictEqual(object.status, status)) return;
    await client.replace(SOFTWARE_ENVIRONMENTS, { ...object, status }, { subresource: "status", signal });
    for (const event of statusEvents(object.status ?? {}, status))
      events.record(object, { ...event, action: "Reconcile" });
  }

  #volumeWrites(plans: readonly ArchitecturePlan[], signal: AbortSignal): (() => Promise<unknown>)[] {
    const { client, claims, volumes, storageClasses } = this.#context;
    const live = plans.flatMap(({ records, observed }) =>
      records.environments.filter(({ name }) => liveEnvironment(observed, name)),
    );
    const { actions, notices } = planClaims(claims.store.list(), volumes.store.list(), plans);
    this.#notify(notices);
    const writes = actions.map((action) => () => applyAction(this.#context, action, signal));
    if (live.length > 0 && !storageClasses.store.get(ENVIRONMENT_STORAGE_CLASS))
      writes.push(() => client.create(STORAGE_CLASSES, STORAGE_CLASS, { signal }));
    return writes;
  }
}
