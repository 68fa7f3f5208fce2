import { isDeepStrictEqual } from "node:util";
import {
  DIRECTORIES_CONFIG_MAP,
  DIRECTORIES_FILE,
  DIRECTORIES_KEY,
  readStorageSecret,
  SHARED_HOME_FILE,
  STORAGE_DESIRED_PATH,
  STORAGE_MONITOR_KEY_PATH,
  STORAGE_REPORT_PATH,
  storageNodeSecretName,
  StorageNodeSpec,
  StorageRecovery,
  storageRecoverySecretName,
  storageSecretData,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { RESOURCES, type ConfigMap, type Secret } from "@cluster-os/kube";
import { distinct, Notifier } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { Instant } from "@cluster-os/std";
import { mayReplaceDesired, mountedCondition, nextPublished, type Published } from "@cluster-os/storage";
import { parsedOnce } from "../parsed.ts";
import type { NodeRole, RoleCondition, RoleContext, RoleStatus, Watched } from "../role.ts";
import type { ReportFile, StorageFiles } from "./files.ts";

/** storage-agent replaces its report at least every 15 seconds. */
const STALE_MS = 60_000;
/** How often a report about the whole cluster is offered again while it is deferred. */
const REPUBLISH_MS = 5000;

const readSpec = parsedOnce((secret: Secret) => readStorageSecret(secret, StorageNodeSpec));

interface Watches {
  readonly desired: Watched<Secret | undefined>;
  readonly recovery: Watched<Secret | undefined>;
  readonly directories: Watched<ConfigMap | undefined>;
}

/**
 * Connects storage-agent, which has no API access, to the operator. Local files are never deleted: a missing Secret, as
 * after an etcd restore, must not stop Ceph.
 */
export class StorageRole implements NodeRole {
  readonly name = "storage";
  readonly #context: RoleContext;
  readonly #files: StorageFiles;
  #watches: Watches | undefined;
  /** The watches start in the first pass, because their names depend on the node's. */
  readonly #apiChanges = new Notifier();
  readonly #reports = new Notifier();
  /** The file system whose data is on this node, according to the last report. */
  #dataFsid: string | undefined;
  /** When the report last changed, by the monotonic clock, so that a step of the wall clock does not age it. */
  #lastChange: { readonly modifiedAt: number | undefined; readonly at: Instant } | undefined;
  #published: Published | undefined;
  #conditions: readonly RoleCondition[] | undefined;

  constructor(context: RoleContext, files: StorageFiles) {
    this.#context = context;
    this.#files = files;
  }

  loops(): readonly LoopSpec[] {
    const files = this.#files;
    const sources = [this.#apiChanges.trigger, distinct(this.#reports.trigger, () => this.#dataFsid)];
    return [
      {
        name: "storage-desired",
        triggers: [...sources, files.changed(STORAGE_DESIRED_PATH, DIRECTORIES_FILE)],
        round: (signal) => this.#copyDesired(signal),
      },
      {
        name: "storage-report",
        triggers: [files.changed(STORAGE_REPORT_PATH, STORAGE_DESIRED_PATH, SHARED_HOME_FILE)],
        round: () => this.#readReport(),
      },
      {
        name: "storage-recovery",
        triggers: [...sources, files.changed(STORAGE_DESIRED_PATH, STORAGE_MONITOR_KEY_PATH)],
        round: (signal) => this.#returnRecoveryKeys(signal),
      },
    ];
  }

  status(): RoleStatus | undefined {
    return this.#published && { storage: this.#published.status };
  }

  conditions(): readonly RoleCondition[] | undefined {
    return this.#conditions;
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  async #copyDesired(signal: AbortSignal): Promise<void> {
    const watches = await this.#watch(signal);
    const directories = watches.directories.value?.data?.[DIRECTORIES_KEY];
    if (directories !== undefined) await this.#files.writeDirectories(directories);
    const secret = watches.desired.value;
    if (!secret) return;
    const next = readSpec(secret);
    if (!next)
      throw new Error(
        `Secret ${secret.metadata.name} is damaged or from a newer version; keeping the local copy`,
      );
    const stored = await this.#files.readDesired();
    if (isDeepStrictEqual(next, stored)) return;
    const dataFsid = (await this.#files.readReport())?.status.fsid;
    if (!mayReplaceDesired(stored, next, dataFsid)) return;
    await this.#files.writeDesired(next, stored);
    this.#context.logger.info("stored the desired state of storage", {
      fsid: next.fsid,
      revision: next.revision,
    });
  }

  /** A report that grows stale causes no event, so this returns the time until it does. */
  async #readReport(): Promise<number> {
    const file = await this.#files.readReport();
    const desired = await this.#files.readDesired();
    const hasSwitched = await this.#files.hasSwitchedHome();
    const report = file?.status;
    this.#dataFsid = report?.fsid;
    this.#reports.notify();
    const freshMs = this.#freshMs(file);
    const isStale = freshMs < 0;
    const nextMs = isStale ? RESYNC_MS : Math.min(RESYNC_MS, freshMs + 1);
    const isEnabled = desired?.disabled !== true;
    this.#conditions = isEnabled ? [mountedCondition({ report, isStale, hasSwitched })] : [];
    // A status without `fsid` means that the node has no data, so there is none before the first report.
    if (!report && !isStale) return nextMs;
    const { cluster, directories, ...own }: StorageNodeStatus = report ?? { mount: { state: "Starting" } };
    const reportsCluster = !isStale && own.fsid === desired?.fsid;
    const status = {
      ...own,
      ...(isStale && { stale: true }),
      ...(reportsCluster && { ...(cluster && { cluster }), ...(directories && { directories }) }),
      ...(desired && {
        desired: {
          fsid: desired.fsid,
          revision: desired.revision ?? 0,
          ...(desired.takeover && { takeover: desired.takeover.id }),
        },
      }),
    };
    this.#published = nextPublished(this.#published, status, this.#context.clock.now());
    const isDeferred = !isDeepStrictEqual(this.#published.status, status);
    return isDeferred && (status.cluster ?? status.directories) ? Math.min(nextMs, REPUBLISH_MS) : nextMs;
  }

  /** For how much longer the report counts as current. Negative once it is stale. */
  #freshMs(file: ReportFile | undefined): number {
    const { clock, timeouts } = this.#context;
    const modifiedAt = file?.modifiedAt;
    if (!this.#lastChange) {
      const ageMs = modifiedAt === undefined ? 0 : Math.max(0, clock.wallTime() - modifiedAt);
      this.#lastChange = { modifiedAt, at: clock.now() - ageMs };
    } else if (modifiedAt !== undefined && modifiedAt !== this.#lastChange.modifiedAt) {
      this.#lastChange = { modifiedAt, at: clock.now() };
    }
    return this.#lastChange.at + timeouts.ms(STALE_MS) - clock.now();
  }

  async #returnRecoveryKeys(signal: AbortSignal): Promise<void> {
    const secret = (await this.#watch(signal)).recovery.value;
    if (!secret) return;
    const fsid = (await this.#files.readReport())?.status.fsid;
    const keys = fsid === undefined ? undefined : await this.#files.readRecovery(fsid);
    if (!keys || isDeepStrictEqual(keys, readStorageSecret(secret, StorageRecovery))) return;
    const data = storageSecretData(keys);
    await this.#context.useClient((client) =>
      client.replace(RESOURCES.secret, { ...secret, data }, { signal }),
    );
    this.#context.logger.info("returned the storage keys to the operator", { fsid });
  }

  async #watch(signal: AbortSignal): Promise<Watches> {
    if (this.#watches) return this.#watches;
    const { name } = await this.#context.self(signal);
    if (this.#watches) return this.#watches;
    const watches = {
      desired: this.#context.watch(RESOURCES.secret, storageNodeSecretName(name)),
      recovery: this.#context.watch(RESOURCES.secret, storageRecoverySecretName(name)),
      directories: this.#context.watch(RESOURCES.configMap, DIRECTORIES_CONFIG_MAP),
    };
    for (const { changed } of Object.values(watches)) changed(this.#apiChanges.notify);
    return (this.#watches = watches);
  }
}
