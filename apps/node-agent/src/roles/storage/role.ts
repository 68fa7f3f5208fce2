import { isDeepStrictEqual } from "node:util";
import {
  DIRECTORIES_CONFIG_MAP,
  DIRECTORIES_KEY,
  readStorageSecret,
  storageNodeSecretName,
  StorageNodeSpec,
  StorageRecovery,
  storageRecoverySecretName,
  storageSecretData,
  type StorageNodeStatus,
} from "@cluster-os/api";
import { RESOURCES, type ConfigMap, type Secret } from "@cluster-os/kube";
import type { Instant } from "@cluster-os/std";
import { mayReplaceDesired, mountedCondition, nextPublished, type Published } from "@cluster-os/storage";
import type { NodeRole, RoleCondition, RoleContext, RoleLoop, RoleStatus, Watched } from "../role.ts";
import type { ReportFile, StorageFiles } from "./files.ts";

const ROUND_MS = 1000;
/** storage-agent replaces its report at least every ten seconds. */
const STALE_MS = 60_000;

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
  /** When the report last changed, by the monotonic clock, so that a step of the wall clock does not age it. */
  #heard: { readonly modifiedAt: number | undefined; readonly at: Instant } | undefined;
  #published: Published | undefined;
  #conditions: readonly RoleCondition[] | undefined;

  constructor(context: RoleContext, files: StorageFiles) {
    this.#context = context;
    this.#files = files;
  }

  loops(): readonly RoleLoop[] {
    return [
      { name: "storage-desired", everyMs: ROUND_MS, round: (signal) => this.#copyDesired(signal) },
      { name: "storage-report", everyMs: ROUND_MS, round: () => this.#readReport() },
      { name: "storage-recovery", everyMs: ROUND_MS, round: (signal) => this.#answerRecovery(signal) },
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
    const next = readStorageSecret(secret, StorageNodeSpec);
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

  async #readReport(): Promise<void> {
    const file = await this.#files.readReport();
    const desired = await this.#files.readDesired();
    const hasSwitched = await this.#files.hasSwitchedHome();
    const report = file?.status;
    const isStale = this.#isStale(file);
    const isEnabled = desired?.disabled !== true;
    this.#conditions = isEnabled ? [mountedCondition({ report, isStale, hasSwitched })] : [];
    // A status without `fsid` says that the node has no data, so there is none before the first report.
    if (!report && !isStale) return;
    const { cluster, directories, ...own }: StorageNodeStatus = report ?? { mount: { state: "Starting" } };
    const speaksForCluster = !isStale && own.fsid === desired?.fsid;
    const status = {
      ...own,
      ...(isStale && { stale: true }),
      ...(speaksForCluster && { ...(cluster && { cluster }), ...(directories && { directories }) }),
      ...(desired && { desired: { fsid: desired.fsid, revision: desired.revision ?? 0 } }),
    };
    this.#published = nextPublished(this.#published, status, this.#context.clock.now());
  }

  #isStale(file: ReportFile | undefined): boolean {
    const { clock, patience } = this.#context;
    const modifiedAt = file?.modifiedAt;
    if (!this.#heard) {
      const ageMs = modifiedAt === undefined ? 0 : Math.max(0, clock.wallTime() - modifiedAt);
      this.#heard = { modifiedAt, at: clock.now() - ageMs };
    } else if (modifiedAt !== undefined && modifiedAt !== this.#heard.modifiedAt) {
      this.#heard = { modifiedAt, at: clock.now() };
    }
    return clock.now() - this.#heard.at > STALE_MS * patience;
  }

  async #answerRecovery(signal: AbortSignal): Promise<void> {
    const secret = (await this.#watch(signal)).recovery.value;
    if (!secret) return;
    const fsid = (await this.#files.readReport())?.status.fsid;
    const answer = fsid === undefined ? undefined : await this.#files.readRecovery(fsid);
    if (!answer || isDeepStrictEqual(answer, readStorageSecret(secret, StorageRecovery))) return;
    const data = storageSecretData(answer);
    await this.#context.useClient((client) =>
      client.replace(RESOURCES.secret, { ...secret, data }, { signal }),
    );
    this.#context.logger.info("returned the storage keys to the operator", { fsid });
  }

  async #watch(signal: AbortSignal): Promise<Watches> {
    if (this.#watches) return this.#watches;
    const { name } = await this.#context.self(signal);
    this.#watches ??= {
      desired: this.#context.watch(RESOURCES.secret, storageNodeSecretName(name)),
      recovery: this.#context.watch(RESOURCES.secret, storageRecoverySecretName(name)),
      directories: this.#context.watch(RESOURCES.configMap, DIRECTORIES_CONFIG_MAP),
    };
    return this.#watches;
  }
}
