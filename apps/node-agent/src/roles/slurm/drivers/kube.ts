import {
  NAMESPACE,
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
  Informer,
  KubeError,
  microTime,
  resourceOfDefinition,
  RESOURCES,
  type KubeClient,
  type KubeObject,
  type Lease,
  type Resource,
} from "@cluster-os/kube";
import type { BackoffPolicy, Clock, Logger, Rng } from "@cluster-os/std";
import type { Renewal, SlurmKube } from "../controller-role.ts";

const NAME = SLURM_CLUSTER_NAME;
const SLURM_CLUSTERS = resourceOfDefinition<SlurmClusterObject>(SlurmCluster);

/** How long a renewal may take; the fencer has a deadline, so a late one is worth nothing. */
const RENEWAL_TIMEOUT_MS = 2000;

/** A machine that was cut off must soon hear who the controller is now. Until a server answers, it is this machine's own proxy that refuses. */
const BACKOFF: BackoffPolicy = { initialMs: 100, maxMs: 5000, factor: 2 };

export interface SlurmWatchOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** Watches what the API has of SLURM: six objects, by name. */
export class SlurmWatch implements SlurmKube, Disposable {
  readonly #client: KubeClient;
  readonly #cluster: Informer<SlurmClusterObject>;
  readonly #config: Informer<KubeObject>;
  readonly #keys: Informer<KubeObject>;
  readonly #lease: Informer<Lease>;
  readonly #databaseLogin: Informer<KubeObject>;
  readonly #mailLogin: Informer<KubeObject>;
  /** The Lease as it was renewed or read last; the watch tells the same a moment later. */
  #answered: Lease | undefined;

  constructor({ client, clock, rng, logger }: SlurmWatchOptions) {
    this.#client = client;
    const watch = <T extends KubeObject>(resource: Resource<T>, name: string): Informer<T> => {
      const namespace = resource.namespaced ? { namespace: NAMESPACE } : {};
      const selection = { ...namespace, fieldSelector: `metadata.name=${name}` };
      const informer = new Informer<T>({ client, resource, selection, backoff: BACKOFF, clock, rng, logger });
      informer.start();
      return informer;
    };
    this.#cluster = watch(SLURM_CLUSTERS, NAME);
    this.#config = watch<KubeObject>(RESOURCES.configMap, slurmConfigName(NAME));
    this.#keys = watch<KubeObject>(RESOURCES.secret, slurmKeysName(NAME));
    this.#lease = watch<Lease>(RESOURCES.lease, slurmLeaseName(NAME));
    this.#databaseLogin = watch<KubeObject>(RESOURCES.secret, slurmDatabaseLoginName(NAME));
    this.#mailLogin = watch<KubeObject>(RESOURCES.secret, slurmMailLoginName(NAME));
  }

  seen() {
    const informers = [this.#cluster, this.#config, this.#keys, this.#lease];
    if (!informers.every(({ hasSynced }) => hasSynced)) return undefined;
    return {
      cluster: this.#cluster.store.list()[0],
      config: this.#config.store.list()[0],
      keys: this.#keys.store.list()[0],
      lease: this.#newestLease(),
      // Nothing waits for this one: most sites have no database.
      databaseLogin: this.#databaseLogin.store.list()[0],
      mailLogin: this.#mailLogin.store.list()[0],
    };
  }

  async renewController({ wallTimeMs, leaseSeconds }: Renewal, signal: AbortSignal): Promise<void> {
    const before = this.#newestLease();
    if (!before) throw new Error("the SLURM controller's Lease does not exist");
    const changed =
      leaseSeconds === "given back" ? { holderIdentity: "" } : { leaseDurationSeconds: leaseSeconds };
    // All else stays as it was: who may hold it, and in which epoch, is not for its holder to say.
    const spec = { ...before.spec, ...changed, renewTime: microTime(wallTimeMs) };
    const options = { signal, timeoutMs: RENEWAL_TIMEOUT_MS };
    try {
      this.#answered = await this.#client.replace(RESOURCES.lease, { ...before, spec }, options);
    } catch (error) {
      // Often nobody else wrote: a renewal of ours was given up, and came through when the API was back. The watch may begin again only
      // when the Lease has long been silent.
      if (error instanceof KubeError && error.isConflict)
        this.#answered = await this.#client.get(RESOURCES.lease, before.metadata, options);
      throw error;
    }
  }

  [Symbol.dispose](): void {
    const informers = [
      this.#cluster,
      this.#config,
      this.#keys,
      this.#lease,
      this.#databaseLogin,
      this.#mailLogin,
    ];
    for (const informer of informers) void informer.stop();
  }

  #newestLease(): Lease | undefined {
    const watched = this.#lease.store.list()[0];
    return versionOf(this.#answered) > versionOf(watched) &&
      this.#answered?.metadata.uid === watched?.metadata.uid
      ? this.#answered
      : watched;
  }
}

function versionOf(lease: Lease | undefined): number {
  return Number(lease?.metadata.resourceVersion ?? 0);
}
