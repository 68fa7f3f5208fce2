import { isDeepStrictEqual } from "node:util";
import {
  architectureOf,
  DEFAULT_ARCHITECTURE,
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
import {
  ConfigurationError,
  renderConfig,
  sharingOf,
  slurmNodeOf,
  withArchitectures,
  withSubmissions,
} from "@cluster-os/slurm";
import { compareText, type Clock, type Logger, type Rng, type Timeouts } from "@cluster-os/std";
import { reconcileKeys } from "./reconcile-keys.ts";
import { planArchitectures } from "./plan/architectures.ts";
import { withServices, type PlannedConfig } from "./plan/config.ts";
import { planConfinement, type ConfinementPlan } from "./plan/confinement.ts";
import { planController, type ControllerAction, type ControllerObserved } from "./plan/controller.ts";
import { environmentProblemOf, oldVersionsInUse } from "./plan/environments.ts";
import { nodesWithStaleKey } from "./plan/keys.ts";
import { nodeInfoOf, participatingNodes, type NodeInfo } from "./plan/node-info.ts";
import { planSharing } from "./plan/sharing.ts";
import { planStatus } from "./plan/status.ts";
import { lostJobEvents, planLostJobs, planSubmissionMode } from "./plan/submissions.ts";
import { reconcileRestEndpoints } from "./rest-endpoints.ts";
import { revocationsDigest } from "./revocations.ts";
import type { LeaseMonitor } from "./lease-monitor.ts";
import { Vacancy } from "./vacancy.ts";

export const SLURM_CLUSTER: Resource<SlurmClusterObject> =
  resourceOfDefinition<SlurmClusterObject>(SlurmCluster);
const FIELD_MANAGER = "cluster-os-slurm-operator";
const NAME = SLURM_CLUSTER_NAME;
/** The store key of the controller's Lease. */
export const CONTROLLER_LEASE = `${NAMESPACE}/${slurmLeaseName(NAME)}`;
/** Where `kubectl apply` stores the last applied configuration. It warns about an object without this annotation. */
const LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration";
/** Retry delay after a conflicting write to the Lease. */
const AFTER_CONFLICT_MS = 200;
const NOT_EXPIRED: Pick<ControllerObserved, "isExpired" | "isLongExpired"> = {
  isExpired: false,
  isLongExpired: false,
};

export interface SlurmReconcilerOptions {
  readonly client: KubeClient;
  readonly slurmClusters: Pick<Store<SlurmClusterObject>, "get">;
  readonly clusterNodes: Pick<Store<ClusterNodeObject>, "list">;
  readonly nodes: Pick<Store<Node>, "get">;
  readonly environments: Pick<Store<SoftwareEnvironmentObject>, "list">;
  readonly leases: Pick<Store<Lease>, "get">;
  /** The ConfigMaps that record revoked nodes. */
  readonly revocations: Pick<Store<ConfigMap>, "list">;
  readonly leaseMonitor: LeaseMonitor;
  readonly events: Pick<EventRecorder, "record">;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** The state that one reconcile pass has observed. */
interface Observed {
  readonly cluster: SlurmClusterObject;
  readonly spec: SlurmClusterSpec;
  readonly nodeInfos: readonly NodeInfo[];
  readonly nowMs: number;
}

/**
 * Observes the SlurmCluster and all nodes, plans, applies the plan and publishes the status. It is a singleton and ignores the
 * key.
 */
export class SlurmReconciler {
  readonly #options: SlurmReconcilerOptions;
  readonly #vacancy = new Vacancy();
  /** Nodes that lacked the newest key in the last reconcile pass. */
  #behind: readonly string[] = [];
  #confinement: ConfinementPlan | undefined;

  constructor(options: SlurmReconcilerOptions) {
    this.#options = options;
  }

  readonly reconcile = async (_key: string, signal: AbortSignal): Promise<Outcome> => {
    const { slurmClusters, leaseMonitor, clock } = this.#options;
    const cluster = slurmClusters.get(NAME);
    this.#vacancy.observe(cluster !== undefined, clock.now());
    if (!cluster) return this.#createDefault(signal);
    const parsed = SlurmClusterSpecSchema.safeParse(cluster.spec ?? {});
    const spec = parsed.data ?? SLURM_CLUSTER_DEFAULTS;
    const nodeInfos = this.#nodeInfos(spec);
    const observed: Observed = { cluster, spec, nodeInfos, nowMs: Math.floor(clock.wallTime()) };
    // The controller comes first, because job submission depends on it and any later call may hang on a struggling API server.
    const conflictMs = parsed.success ? await this.#reconcileController(observed, signal) : undefined;
    const config = await this.#configure(observed, signal);
    const ofMembers: Observed = { ...observed, nodeInfos: participatingNodes(nodeInfos, this.#holder) };
    const keys = parsed.success ? await this.#reconcileKeys(ofMembers, signal) : undefined;
    this.#behind = nodesWithStaleKey({ ...ofMembers, keys: keys?.keys, timeouts: this.#options.timeouts });
    await this.#updateStatus(observed, config, keys?.keys, signal);
    if (parsed.success) await this.#reconcileRest(observed, signal);
    const delays = [keys?.requeueAfterMs, conflictMs, leaseMonitor.requeueAfterMs(clock.now())].filter(
      (ms) => ms !== undefined,
    );
    return delays.length === 0 ? DONE : again(Math.min(...delays));
  };

  /** Creates the default SlurmCluster, which runs SLURM on every node. An administrator can apply another spec over it. */
  async #createDefault(signal: AbortSignal): Promise<Outcome> {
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
    // Another writer was faster, or the cache has not seen our own object yet. Either way a watch event follows.
    const alreadyExists = ({ reason }: KubeError): boolean => reason === "AlreadyExists";
    await client.create(SLURM_CLUSTER, object, { signal }).catch(when(alreadyExists, undefined));
    logger.info("created the default SlurmCluster", {});
    return DONE;
  }

  get #holder(): string | undefined {
    return readSlurmLease(this.#options.leases.get(CONTROLLER_LEASE))?.holder;
  }

  #nodeInfos({ nodeLabels }: SlurmClusterSpec): readonly NodeInfo[] {
    const { clusterNodes, nodes } = this.#options;
    const environments = this.#options.environments.list();
    const reports = clusterNodes.list().map((node) => nodeInfoOf(node, false));
    const oldVersions = {
      amd64: oldVersionsInUse(reports, environments, "amd64"),
      arm64: oldVersionsInUse(reports, environments, "arm64"),
    };
    return clusterNodes
      .list()
      .map((node) => ({
        ...nodeInfoOf(node, nodes.get(node.metadata.name)?.spec?.unschedulable === true, nodeLabels),
        environmentProblem: environmentProblemOf(
          node,
          environments,
          oldVersions[architectureOf(node) ?? DEFAULT_ARCHITECTURE],
        ),
      }))
      .toSorted((one, other) => compareText(one.name, other.name));
  }

  /** Renders the configuration and writes it if it has changed. If rendering fails, returns the error and leaves the old one. */
  async #configure(
    observed: Observed,
    signal: AbortSignal,
  ): Promise<PlannedConfig | { readonly error: string }> {
    const { cluster, spec, nodeInfos } = observed;
    const { client, clusterNodes, logger } = this.#options;
    const known = clusterNodes.list().flatMap((node) => slurmNodeOf(node) ?? []);
    const ref = { name: slurmConfigName(NAME), namespace: NAMESPACE };
    const present = readSlurmConfig(await client.find(RESOURCES.configMap, ref, { signal }));
    this.#confinement = planConfinement({
      desired: spec.jobConfinement,
      published: present,
      status: cluster.status,
      nodeInfos,
      nodes: known,
      holder: this.#holder,
    });
    const written = Object.assign({}, cluster.spec, {
      jobConfinement: this.#confinement.render,
      sharing: planSharing(spec.sharing, present, cluster.status),
    });
    let planned: PlannedConfig;
    try {
      const rendered = renderConfig(NAME, written, known, this.#holder, this.#options.timeouts);
      const mode = planSubmissionMode(spec.controller, nodeInfos, this.#holder);
      const filtered = withSubmissions(rendered, mode, this.#options.timeouts);
      planned = withServices(
        withArchitectures(filtered, spec, planArchitectures(known, nodeInfos)),
        observed,
        present,
      );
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

  async #reconcileKeys({ cluster, spec, nodeInfos, nowMs }: Observed, signal: AbortSignal) {
    const { client, revocations, rng, timeouts, logger } = this.#options;
    const rules = {
      auth: spec.auth,
      rotationSeconds: durationSeconds(spec.keys.rotationInterval) ?? Infinity,
      rotationRequest: cluster.metadata.annotations?.[ROTATE_KEYS_ANNOTATION] ?? "",
      revocations: revocationsDigest(revocations.list()),
    };
    const result = await reconcileKeys(client, { ...rules, nodeInfos, nowMs, timeouts }, rng, signal);
    if (result.done) {
      logger.info("updated the keys", { action: result.done.reason });
      this.#record(cluster, result.done.reason, result.done.note);
    }
    return result;
  }

  /**
   * Updates the controller's Lease if needed. Returns a retry delay in milliseconds after a write conflict, which is expected
   * because the holder renews the Lease frequently.
   */
  async #reconcileController(observed: Observed, signal: AbortSignal): Promise<number | undefined> {
    const { client, leases, leaseMonitor, clock } = this.#options;
    const cached = leases.get(CONTROLLER_LEASE);
    const now = clock.now();
    const expiry: typeof NOT_EXPIRED = {
      isExpired: leaseMonitor.isExpired(now),
      isLongExpired: leaseMonitor.isLongExpired(now),
    };
    if (this.#planController(observed, cached, expiry) === undefined) return undefined;
    // The cache lags behind renewals, so plan again from the live object before writing.
    const ref = { name: slurmLeaseName(NAME), namespace: NAMESPACE };
    const present = await client.find(RESOURCES.lease, ref, { signal });
    const isSame = present?.metadata.resourceVersion === cached?.metadata.resourceVersion;
    const action = this.#planController(observed, present, isSame ? expiry : NOT_EXPIRED);
    if (action === undefined) return undefined;
    const isWritten = await this.#writeLease(observed, present, action, signal);
    return isWritten ? undefined : AFTER_CONFLICT_MS;
  }

  #planController(
    { cluster, spec, nodeInfos, nowMs }: Observed,
    present: Lease | undefined,
    expiry: typeof NOT_EXPIRED,
  ): ControllerAction | undefined {
    const lease = readSlurmLease(present);
    if (!present || lease) {
      // Treat nodes with a stale key as cordoned, because the other nodes could not authenticate such a controller.
      const eligible = nodeInfos.map((info) =>
        this.#behind.includes(info.name) ? { ...info, isCordoned: true } : info,
      );
      const recoverEpoch = Number(cluster.metadata.annotations?.[RECOVER_EPOCH_ANNOTATION] ?? 0);
      return planController({
        policy: spec.controller,
        nodeInfos: eligible,
        lease,
        ...expiry,
        recoverEpoch,
        nowMs,
      });
    }
    this.#options.logger.warn("cannot parse the controller's Lease, so no controller is chosen", {});
    return undefined;
  }

  async #writeLease(
    { cluster, nowMs }: Observed,
    present: Lease | undefined,
    { lease, reason }: ControllerAction,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client, logger } = this.#options;
    const isNew = lease.epoch !== readSlurmLease(present)?.epoch;
    const desired = isNew ? { ...lease, renewTime: microTime(nowMs) } : lease;
    const object = slurmLeaseObject(NAME, desired, present?.metadata.resourceVersion);
    const written = present
      ? client.replace(RESOURCES.lease, object, { signal })
      : client.create(RESOURCES.lease, object, { signal });
    const isTaken = ({ isConflict, reason: why }: KubeError): boolean =>
      isConflict || why === "AlreadyExists";
    if ((await written.catch(when(isTaken, undefined))) === undefined) return false;
    const { holder, epoch } = desired;
    logger.info("updated the controller's Lease", { holder, epoch, reason });
    const event = isNew
      ? { reason: "ControllerNominated", note: `${holder} is controller in epoch ${epoch}: ${reason}` }
      : { reason: "ControllerTold", note: `${holder}: ${reason}` };
    this.#record(cluster, event.reason, event.note);
    return true;
  }

  /** Points the REST API's Service at the Lease holder, or at no endpoint while the API is disabled. */
  async #reconcileRest({ spec, nodeInfos }: Observed, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const holder = this.#holder;
    const address = spec.rest.enabled ? nodeInfos.find(({ name }) => name === holder)?.address : undefined;
    await reconcileRestEndpoints(client, address, { fieldManager: FIELD_MANAGER, signal });
  }

  async #updateStatus(
    { cluster, spec, nodeInfos, nowMs }: Observed,
    planned: PlannedConfig | { readonly error: string },
    keys: SlurmKeys | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, leases, leaseMonitor, clock } = this.#options;
    const { apiVersion, kind, metadata, status: before } = cluster;
    const general = planStatus({
      isMpiDirect: spec.mpiNetwork === "Direct",
      before,
      generation: metadata.generation ?? 0,
      nodeInfos,
      lease: readSlurmLease(leases.get(CONTROLLER_LEASE)),
      isExpired: leaseMonitor.isExpired(clock.now()),
      isLongExpired: leaseMonitor.isLongExpired(clock.now()),
      ...("error" in planned
        ? { config: undefined, configError: planned.error }
        : { ...planned, sharing: sharingOf(planned.config.files), configError: undefined }),
      keys,
      behind: this.#behind,
      confinement: this.#confinement,
      nowIso: new Date(Math.floor(nowMs / 1000) * 1000).toISOString().replace(".000Z", "Z"),
    });
    const status = { ...general, ...planLostJobs(before, nodeInfos, this.#holder, nowMs) };
    if (isDeepStrictEqual(before, status)) return;
    const { name, uid } = metadata;
    const object = { apiVersion, kind, metadata: { name, ...(uid !== undefined && { uid }) }, status };
    const options = { fieldManager: FIELD_MANAGER, force: true, subresource: "status", signal };
    await client.apply(SLURM_CLUSTER, object, options);
    for (const event of lostJobEvents(before?.lostJobs, status.lostJobs))
      this.#options.events.record(cluster, { type: "Warning", reason: "JobsLost", ...event });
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
