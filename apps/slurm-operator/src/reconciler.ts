import { isDeepStrictEqual } from "node:util";
import {
  durationSeconds,
  MANAGED_BY,
  NAMESPACE,
  readSlurmConfig,
  readSlurmLease,
  RECOVER_EPOCH_ANNOTATION,
  ROTATE_KEYS_ANNOTATION,
  SLURM_CLUSTER_API_VERSION,
  SLURM_CLUSTER_DEFAULTS,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  SlurmClusterSpecSchema,
  slurmConfigName,
  slurmConfigObject,
  slurmLeaseName,
  slurmLeaseObject,
  type ClusterNodeObject,
  type SlurmClusterObject,
  type SlurmClusterSpec,
  type SlurmKeys,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import {
  microTime,
  resourceOfDefinition,
  RESOURCES,
  when,
  type ConfigMap,
  type EventRecorder,
  type KubeClient,
  type KubeError,
  type Lease,
  type Node,
  type Resource,
  type Store,
} from "@cluster-os/kube";
import { again, DONE, type Outcome } from "@cluster-os/reconcile";
import { ConfigurationError, renderConfig, slurmNodeOf } from "@cluster-os/slurm";
import { compareText, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { keepKeys } from "./keep-keys.ts";
import { withServices, type PlannedConfig } from "./plan/config.ts";
import { planConfinement, type ConfinementPlan } from "./plan/confinement.ts";
import { planController, type ControllerAction, type ControllerObserved } from "./plan/controller.ts";
import { environmentProblemOf, oldVersionsInUse } from "./plan/environments.ts";
import { leftBehind } from "./plan/keys.ts";
import { machineOf, takingPart, type Machine } from "./plan/machine.ts";
import { planStatus } from "./plan/status.ts";
import { keepRestEndpoints } from "./rest-endpoints.ts";
import { revocationsDigest } from "./revocations.ts";
import type { Silence } from "./silence.ts";
import { Vacancy } from "./vacancy.ts";

export const SLURM_CLUSTER: Resource<SlurmClusterObject> =
  resourceOfDefinition<SlurmClusterObject>(SlurmCluster);
const FIELD_MANAGER = "cluster-os-slurm-operator";
const NAME = SLURM_CLUSTER_NAME;
/** The key of the Lease that names the controller, in a store. */
export const CONTROLLER_LEASE = `${NAMESPACE}/${slurmLeaseName(NAME)}`;
/** Where `kubectl apply` keeps what was applied last. It warns of an object without it, which was not made by an apply. */
const LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration";
/** Somebody else wrote the Lease at the same moment: by then the other write is done. */
const AFTER_CONFLICT_MS = 200;
const NOT_SILENT: Pick<ControllerObserved, "isSilent" | "isSilentLong"> = {
  isSilent: false,
  isSilentLong: false,
};

export interface SlurmReconcilerOptions {
  readonly client: KubeClient;
  readonly slurmClusters: Pick<Store<SlurmClusterObject>, "get">;
  readonly clusterNodes: Pick<Store<ClusterNodeObject>, "list">;
  readonly nodes: Pick<Store<Node>, "get">;
  readonly environments: Pick<Store<SoftwareEnvironmentObject>, "list">;
  readonly leases: Pick<Store<Lease>, "get">;
  /** What says that nodes are revoked. */
  readonly revocations: Pick<Store<ConfigMap>, "list">;
  readonly silence: Silence;
  readonly events: Pick<EventRecorder, "record">;
  readonly patience: number;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** What one look has found. */
interface Seen {
  readonly cluster: SlurmClusterObject;
  readonly spec: SlurmClusterSpec;
  readonly machines: readonly Machine[];
  readonly nowMs: number;
}

/** Looks at the SlurmCluster and all machines, plans, acts, tells. There is one, so the key tells nothing. */
export class SlurmReconciler {
  readonly #options: SlurmReconcilerOptions;
  readonly #vacancy = new Vacancy();
  /** Machines that did not have the newest key when the keys were looked at last. */
  #behind: readonly string[] = [];
  #confinement: ConfinementPlan | undefined;

  constructor(options: SlurmReconcilerOptions) {
    this.#options = options;
  }

  readonly reconcile = async (_key: string, signal: AbortSignal): Promise<Outcome> => {
    const { slurmClusters, silence, clock } = this.#options;
    const cluster = slurmClusters.get(NAME);
    this.#vacancy.saw(cluster !== undefined, clock.now());
    if (!cluster) return this.#makeDefault(signal);
    const parsed = SlurmClusterSpecSchema.safeParse(cluster.spec ?? {});
    const spec = parsed.data ?? SLURM_CLUSTER_DEFAULTS;
    const machines = this.#machines(spec);
    const seen: Seen = { cluster, spec, machines, nowMs: Math.floor(clock.wallTime()) };
    // First what nobody can submit a job without; each of these calls may be the one that an API that stumbles keeps waiting.
    const conflictMs = parsed.success ? await this.#keepController(seen, signal) : undefined;
    const config = await this.#configure(seen, signal);
    const ofParts = { ...seen, machines: takingPart(machines, this.#holder) };
    const keys = parsed.success ? await this.#keepKeys(ofParts, signal) : undefined;
    this.#behind = leftBehind({ ...ofParts, keys: keys?.keys, patience: this.#options.patience });
    await this.#tell(seen, config, keys?.keys, signal);
    if (parsed.success) await this.#leadRest(seen, signal);
    const looks = [keys?.lookAgainMs, conflictMs, silence.lookAgainMs(clock.now())].filter(
      (ms) => ms !== undefined,
    );
    return looks.length === 0 ? DONE : again(Math.min(...looks));
  };

  /** Without any, SLURM is on every machine. A person's own takes its place by an apply. */
  async #makeDefault(signal: AbortSignal): Promise<Outcome> {
    const { client, clock, logger } = this.#options;
    const waitMs = this.#vacancy.waitMs(clock.now());
    if (waitMs > 0) return again(waitMs);
    const type = { apiVersion: SLURM_CLUSTER_API_VERSION, kind: "SlurmCluster" } as const;
    const applied = JSON.stringify({ ...type, metadata: { name: NAME }, spec: {} });
    const object = {
      ...type,
      metadata: { name: NAME, labels: MANAGED_BY, annotations: { [LAST_APPLIED_ANNOTATION]: applied } },
      spec: {},
    };
    // Somebody was faster, or the cache has not seen our own yet: either will be seen.
    const isThere = ({ reason }: KubeError): boolean => reason === "AlreadyExists";
    await client.create(SLURM_CLUSTER, object, { signal }).catch(when(isThere, undefined));
    logger.info("created the default SlurmCluster", {});
    return DONE;
  }

  get #holder(): string | undefined {
    return readSlurmLease(this.#options.leases.get(CONTROLLER_LEASE))?.holder;
  }

  #machines({ nodeLabels }: SlurmClusterSpec): readonly Machine[] {
    const { clusterNodes, nodes } = this.#options;
    const environments = this.#options.environments.list();
    const oldVersions = oldVersionsInUse(
      clusterNodes.list().map((node) => machineOf(node, false)),
      environments,
    );
    return clusterNodes
      .list()
      .map((node) => ({
        ...machineOf(node, nodes.get(node.metadata.name)?.spec?.unschedulable === true, nodeLabels),
        environmentProblem: environmentProblemOf(node, environments, oldVersions),
      }))
      .toSorted((one, other) => compareText(one.name, other.name));
  }

  /** The rendered configuration, written where it differs; or why there is none, and then the one before stays. */
  async #configure(seen: Seen, signal: AbortSignal): Promise<PlannedConfig | { readonly error: string }> {
    const { cluster, spec, machines } = seen;
    const { client, clusterNodes, logger } = this.#options;
    const known = clusterNodes.list().flatMap((node) => slurmNodeOf(node) ?? []);
    const ref = { name: slurmConfigName(NAME), namespace: NAMESPACE };
    const present = readSlurmConfig(await client.find(RESOURCES.configMap, ref, { signal }));
    this.#confinement = planConfinement({
      desired: spec.jobConfinement,
      published: present,
      status: cluster.status,
      machines,
      nodes: known,
      holder: this.#holder,
    });
    const written = Object.assign({}, cluster.spec, { jobConfinement: this.#confinement.render });
    let planned: PlannedConfig;
    try {
      planned = withServices(renderConfig(NAME, written, known, this.#holder), seen, present);
    } catch (error) {
      if (!(error instanceof ConfigurationError)) throw error;
      return { error: error.message };
    }
    const { config } = planned;
    if (isDeepStrictEqual(present, config)) return planned;
    const options = { fieldManager: FIELD_MANAGER, force: true, signal };
    await client.apply(RESOURCES.configMap, slurmConfigObject(NAME, config), options);
    logger.info("rendered the configuration", { hash: config.hash });
    this.#record(cluster, "ConfigRendered", `configuration ${config.hash} is ready for the controller`);
    return planned;
  }

  async #keepKeys({ cluster, spec, machines, nowMs }: Seen, signal: AbortSignal) {
    const { client, revocations, rng, patience, logger } = this.#options;
    const rules = {
      auth: spec.auth,
      rotationSeconds: durationSeconds(spec.keys.rotationInterval) ?? Infinity,
      asked: cluster.metadata.annotations?.[ROTATE_KEYS_ANNOTATION] ?? "",
      revocations: revocationsDigest(revocations.list()),
    };
    const kept = await keepKeys(client, { ...rules, machines, nowMs, patience }, rng, signal);
    if (kept.done) {
      logger.info("updated the keys", { action: kept.done.reason });
      this.#record(cluster, kept.done.reason, kept.done.note);
    }
    return kept;
  }

  /**
   * Writes the Lease if it is to be another one. Returns in how many milliseconds to look again when somebody else wrote
   * it at the same moment: its holder renews it every few seconds, which is no failure.
   */
  async #keepController(seen: Seen, signal: AbortSignal): Promise<number | undefined> {
    const { client, leases, silence, clock } = this.#options;
    const cached = leases.get(CONTROLLER_LEASE);
    const now = clock.now();
    const silent = { isSilent: silence.isSilent(now), isSilentLong: silence.isSilentLong(now) };
    if (this.#planController(seen, cached, silent) === undefined) return undefined;
    // A cache lags behind renewals: what is written follows on what is there now.
    const ref = { name: slurmLeaseName(NAME), namespace: NAMESPACE };
    const present = await client.find(RESOURCES.lease, ref, { signal });
    const isSame = present?.metadata.resourceVersion === cached?.metadata.resourceVersion;
    const action = this.#planController(seen, present, isSame ? silent : NOT_SILENT);
    if (action === undefined) return undefined;
    const isWritten = await this.#writeLease(seen, present, action, signal);
    return isWritten ? undefined : AFTER_CONFLICT_MS;
  }

  #planController(
    { cluster, spec, machines, nowMs }: Seen,
    present: Lease | undefined,
    silent: typeof NOT_SILENT,
  ): ControllerAction | undefined {
    const lease = readSlurmLease(present);
    if (!present || lease) {
      // Nobody would understand a controller with an old key.
      const fit = machines.map((machine) =>
        this.#behind.includes(machine.name) ? { ...machine, isCordoned: true } : machine,
      );
      const recoverEpoch = Number(cluster.metadata.annotations?.[RECOVER_EPOCH_ANNOTATION] ?? 0);
      return planController({
        policy: spec.controller,
        machines: fit,
        lease,
        ...silent,
        recoverEpoch,
        nowMs,
      });
    }
    this.#options.logger.warn("cannot parse the controller's Lease, so no controller is chosen", {});
    return undefined;
  }

  async #writeLease(
    { cluster, nowMs }: Seen,
    present: Lease | undefined,
    { lease, reason }: ControllerAction,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client, logger } = this.#options;
    const isNew = lease.epoch !== readSlurmLease(present)?.epoch;
    const wished = isNew ? { ...lease, renewTime: microTime(nowMs) } : lease;
    const object = slurmLeaseObject(NAME, wished, present?.metadata.resourceVersion);
    const written = present
      ? client.replace(RESOURCES.lease, object, { signal })
      : client.create(RESOURCES.lease, object, { signal });
    const isTaken = ({ isConflict, reason: why }: KubeError): boolean =>
      isConflict || why === "AlreadyExists";
    if ((await written.catch(when(isTaken, undefined))) === undefined) return false;
    const { holder, epoch } = wished;
    logger.info("updated the controller's Lease", { holder, epoch, reason });
    const event = isNew
      ? { reason: "ControllerNominated", note: `${holder} is controller in epoch ${epoch}: ${reason}` }
      : { reason: "ControllerTold", note: `${holder}: ${reason}` };
    this.#record(cluster, event.reason, event.note);
    return true;
  }

  /** Pods find SLURM's REST API on the machine that the Lease names, and nowhere while it is off. */
  async #leadRest({ spec, machines }: Seen, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const holder = this.#holder;
    const address = spec.rest.enabled ? machines.find(({ name }) => name === holder)?.address : undefined;
    await keepRestEndpoints(client, address, { fieldManager: FIELD_MANAGER, signal });
  }

  async #tell(
    { cluster, spec, machines, nowMs }: Seen,
    planned: PlannedConfig | { readonly error: string },
    keys: SlurmKeys | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, leases, silence, clock } = this.#options;
    const { apiVersion, kind, metadata, status: before } = cluster;
    const status = planStatus({
      isMpiDirect: spec.mpiNetwork === "Direct",
      before,
      generation: metadata.generation ?? 0,
      machines,
      lease: readSlurmLease(leases.get(CONTROLLER_LEASE)),
      isSilent: silence.isSilent(clock.now()),
      isSilentLong: silence.isSilentLong(clock.now()),
      ...("error" in planned
        ? { config: undefined, configError: planned.error }
        : { ...planned, configError: undefined }),
      keys,
      behind: this.#behind,
      confinement: this.#confinement,
      nowIso: new Date(Math.floor(nowMs / 1000) * 1000).toISOString().replace(".000Z", "Z"),
    });
    if (isDeepStrictEqual(before, status)) return;
    const { name, uid } = metadata;
    const object = { apiVersion, kind, metadata: { name, ...(uid !== undefined && { uid }) }, status };
    const options = { fieldManager: FIELD_MANAGER, force: true, subresource: "status", signal };
    await client.apply(SLURM_CLUSTER, object, options);
    for (const { type, status: now, reason, message } of status.conditions ?? []) {
      const was = before?.conditions?.find((condition) => condition.type === type)?.status;
      if (was === now) continue;
      this.#record(cluster, reason, `${type} is ${now}: ${message}`, was === "True" ? "Warning" : "Normal");
    }
  }

  #record(
    cluster: SlurmClusterObject,
    reason: string,
    note: string,
    type: "Normal" | "Warning" = "Normal",
  ): void {
    this.#options.events.record(cluster, { type, reason, action: "Reconcile", note });
  }
}
