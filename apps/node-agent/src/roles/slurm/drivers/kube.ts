import {
  SlurmCluster,
  slurmConfigName,
  slurmDatabaseLoginName,
  slurmKeysName,
  slurmLeaseName,
  slurmMailLoginName,
  SLURM_CLUSTER_NAME,
  type SlurmClusterObject,
} from "@cluster-os/api";
import {
  KubeError,
  microTime,
  resourceOfDefinition,
  RESOURCES,
  type KubeObject,
  type Lease,
  type Resource,
} from "@cluster-os/kube";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { Timeouts } from "@cluster-os/std";
import type { RoleApi, Watched } from "../../role.ts";
import { specOf, type Renewal, type SlurmKube, type SlurmObjects } from "../objects.ts";

const NAME = SLURM_CLUSTER_NAME;
const SLURM_CLUSTERS = resourceOfDefinition<SlurmClusterObject>(SlurmCluster);

/** The fencer has a deadline, so a late renewal is useless. */
const RENEWAL_TIMEOUT_MS = 2000;
/** Two renewals must be able to time out within the longest Lease. */
const LONGEST_RENEWAL_MS = 20_000;

/** Watches SLURM's objects by name. */
export class SlurmWatch implements SlurmKube {
  readonly #renewalTimeoutMs: number;
  readonly #api: Pick<RoleApi, "watch" | "useClient">;
  readonly #changes = new Notifier();
  readonly changed: Trigger = this.#changes.trigger;
  readonly #cluster: Watched<SlurmClusterObject | undefined>;
  readonly #config: Watched<KubeObject | undefined>;
  readonly #keys: Watched<KubeObject | undefined>;
  readonly #lease: Watched<Lease | undefined>;
  #databaseLogin: Watched<KubeObject | undefined> | undefined;
  #mailLogin: Watched<KubeObject | undefined> | undefined;
  /** The Lease from the last renewal or read. The watch delivers the same version a moment later. */
  #response: Lease | undefined;

  constructor(api: Pick<RoleApi, "watch" | "useClient">, timeouts = Timeouts.DEFAULT) {
    this.#api = api;
    this.#renewalTimeoutMs = Math.min(timeouts.ms(RENEWAL_TIMEOUT_MS), LONGEST_RENEWAL_MS);
    this.#cluster = api.watch(SLURM_CLUSTERS, NAME);
    this.#config = this.#watch(RESOURCES.configMap, slurmConfigName(NAME));
    this.#keys = this.#watch(RESOURCES.secret, slurmKeysName(NAME));
    this.#lease = this.#watch(RESOURCES.lease, slurmLeaseName(NAME));
    this.#cluster.changed(() => {
      // Most clusters have neither an external database nor a mail relay, and need no watch for their logins.
      const { database, mail } = specOf(this.#cluster.value) ?? {};
      if (database) this.#databaseLogin ??= this.#watch(RESOURCES.secret, slurmDatabaseLoginName(NAME));
      if (mail) this.#mailLogin ??= this.#watch(RESOURCES.secret, slurmMailLoginName(NAME));
      this.#changes.notify();
    });
  }

  seen(): SlurmObjects | undefined {
    if (![this.#cluster, this.#config, this.#keys, this.#lease].every(({ hasSynced }) => hasSynced))
      return undefined;
    return {
      cluster: this.#cluster.value,
      config: this.#config.value,
      keys: this.#keys.value,
      lease: this.#newestLease(),
      // Fencing must not wait for these two.
      databaseLogin: this.#databaseLogin?.value,
      mailLogin: this.#mailLogin?.value,
      areLoginsPending: [this.#databaseLogin, this.#mailLogin].some(
        (login) => login !== undefined && !login.hasSynced && !login.isDenied,
      ),
    };
  }

  async renewController({ wallTimeMs, leaseSeconds }: Renewal, signal: AbortSignal): Promise<void> {
    const before = this.#newestLease();
    if (!before) throw new Error("the SLURM controller's Lease does not exist");
    const changed =
      leaseSeconds === "release" ? { holderIdentity: "" } : { leaseDurationSeconds: leaseSeconds };
    // Only the operator may change the holder or the epoch.
    const spec = { ...before.spec, ...changed, renewTime: microTime(wallTimeMs) };
    const options = { signal, timeoutMs: this.#renewalTimeoutMs };
    await this.#api.useClient(async (client) => {
      try {
        this.#response = await client.replace(RESOURCES.lease, { ...before, spec }, options);
      } catch (error) {
        // The other writer is often a renewal of ours that timed out, and was applied when the API came back. The watch may
        // resume only after the Lease has expired.
        if (error instanceof KubeError && error.isConflict)
          this.#response = await client.get(RESOURCES.lease, before.metadata, options);
        throw error;
      } finally {
        this.#changes.notify();
      }
    });
  }

  #watch<T extends KubeObject>(resource: Resource<T>, name: string): Watched<T | undefined> {
    const watched = this.#api.watch(resource, name);
    watched.changed(this.#changes.notify);
    return watched;
  }

  #newestLease(): Lease | undefined {
    const watched = this.#lease.value;
    return versionOf(this.#response) > versionOf(watched) &&
      this.#response?.metadata.uid === watched?.metadata.uid
      ? this.#response
      : watched;
  }
}

function versionOf(lease: Lease | undefined): number {
  return Number(lease?.metadata.resourceVersion ?? 0);
}
