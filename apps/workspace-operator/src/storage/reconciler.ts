import { isDeepStrictEqual } from "node:util";
import {
  AUTOPILOT_PAUSE_ANNOTATION,
  FileSnapshotSchedule,
  MANAGED_BY,
  REVOKED_LABEL,
  SHARED_FILESYSTEM_API_VERSION,
  SHARED_FILESYSTEM_NAME,
  SLURM_CLUSTER_NAME,
  SlurmClusterSpecSchema,
  SharedFilesystem,
  SharedFilesystemSpec,
  STORAGE_REPORT_MAX_AGE_MS,
  STORAGE_SKIP_WAIT_ANNOTATION,
  STORAGE_TAKEOVER_ANNOTATION,
  type SharedFilesystemObject,
  type SharedFilesystemStatus,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { resourceOfDefinition, when, type ConfigMap, type Store } from "@cluster-os/kube";
import { again, DONE, type Outcome } from "@cluster-os/reconcile";
import {
  newestReport,
  NO_TIMERS,
  nodeSpecsOf,
  withCaches,
  planFilesystemStatus,
  planPlacement,
  statusEvents,
  storageNodeOf,
  type PlacementEvent,
  type PlacementInput,
  type Timers,
} from "@cluster-os/storage";
import type { WorkspaceContext } from "../context.ts";
import type { StorageSummary } from "./metrics.ts";
import { StorageSecrets } from "./secrets.ts";

const SHARED_FILESYSTEMS = resourceOfDefinition<SharedFilesystemObject>(SharedFilesystem);
/** Without this annotation, the first `kubectl apply` prints a warning. */
const LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration";
/** Grace times run and reports age without any event. */
const RECHECK_MS = 5000;
/** While no grace time runs against a node. Placement takes a gap of 30 s for an outage of the API. */
const STEADY_RECHECK_MS = 20_000;
const RECOVERY_RECHECK_MS = 1000;

/** Applies the placement: stores its state, publishes each node's spec, and writes the status. */
export class StorageReconciler {
  /** Undefined until this replica has reconciled. */
  latest: StorageSummary | undefined;
  readonly #context: WorkspaceContext;
  readonly #revocations: Pick<Store<ConfigMap>, "list">;
  readonly #roles: Pick<Store<ConfigMap>, "list">;
  readonly #secrets: StorageSecrets;
  readonly #everListed = new Set<string>();
  #timers: Timers = NO_TIMERS;

  constructor(
    context: WorkspaceContext,
    revocations: Pick<Store<ConfigMap>, "list">,
    roles: Pick<Store<ConfigMap>, "list">,
  ) {
    this.#context = context;
    this.#revocations = revocations;
    this.#roles = roles;
    this.#secrets = new StorageSecrets(context.client, context.clock, (name) =>
      context.clusterNodes.store.get(name),
    );
  }

  async reconcile(signal: AbortSignal): Promise<Outcome> {
    const { sharedFilesystems, clock, rng, timeouts } = this.#context;
    const filesystem = sharedFilesystems.store.get(SHARED_FILESYSTEM_NAME);
    if (!filesystem) return this.#createDefault(signal);
    const { metadata } = filesystem;
    const spec = SharedFilesystemSpec.parse(filesystem.spec ?? {});
    // This read fails while the API is away, so that the timers see a gap.
    const stored = await this.#secrets.readState(signal);
    const recoveries = await this.#secrets.readRecoveries(signal);
    const membership = this.#membership(spec);
    const wallTime = clock.wallTime();
    const {
      state,
      timers,
      wait,
      events = [],
      recoverFrom = [],
    } = planPlacement(
      {
        ...membership,
        spec,
        skipsWait: metadata.annotations?.[STORAGE_SKIP_WAIT_ANNOTATION] === "true",
        acceptedTakeover: metadata.annotations?.[STORAGE_TAKEOVER_ANNOTATION],
        state: stored.state,
        recoveries,
        timers: this.#timers,
        now: clock.now(),
        wallTime,
        patience: timeouts.scale,
      },
      rng,
    );
    this.#timers = timers;
    // No node learns a key before it is stored.
    if (state && state !== stored.state) await this.#secrets.writeState(stored, state, signal);
    for (const event of events) this.#record(filesystem, event);
    const generation = metadata.generation ?? 0;
    const { nodes } = membership;
    const maxReportAgeMs = timeouts.ms(STORAGE_REPORT_MAX_AGE_MS);
    const { slot, ...summary } = planFilesystemStatus({
      spec,
      generation,
      previous: filesystem.status,
      state,
      wait,
      nodes,
      wallTime,
      maxReportAgeMs,
      pause: this.#roles.list()[0]?.metadata.annotations?.[AUTOPILOT_PAUSE_ANNOTATION],
    });
    const servers = nodes.filter(({ isServer }) => isServer).map(({ name }) => name);
    const isReserved = reservesCaches(this.#context.slurmClusters.store.get(SLURM_CLUSTER_NAME));
    const specs = state && nodeSpecsOf(state, spec, servers, slot);
    if (specs) await this.#secrets.applyNodeSpecs(isReserved ? withCaches(specs, nodes) : specs, signal);
    await this.#secrets.requestRecovery(recoverFrom, signal);
    this.latest = summary;
    await this.#writeStatus(filesystem, this.latest.status, signal);
    if (recoverFrom.length > 0) return again(timeouts.ms(RECOVERY_RECHECK_MS));
    // A report must not outlive its maximum age in the status.
    const report = state && newestReport(state, nodes, wallTime, maxReportAgeMs);
    const ageMs =
      report?.isRecent === true ? Math.abs(wallTime - Date.parse(report.cluster.observedAt)) : Infinity;
    const isSteady =
      wait === undefined &&
      ageMs + timeouts.ms(STEADY_RECHECK_MS) <= maxReportAgeMs &&
      [...timers.since.keys()].every((fact) => fact.startsWith("up "));
    return again(timeouts.ms(isSteady ? STEADY_RECHECK_MS : RECHECK_MS));
  }

  #membership({ nodeSelector }: SharedFilesystemSpec): Pick<PlacementInput, "nodes" | "revoked" | "deleted"> {
    const { store } = this.#context.clusterNodes;
    const objects = store.list();
    const revoked = new Set([
      ...this.#revocations.list().flatMap(({ metadata }) => metadata.labels?.[REVOKED_LABEL] ?? []),
      ...objects.filter(({ spec }) => spec?.admission === "Revoked").map(({ metadata }) => metadata.name),
    ]);
    const nodes = objects
      .filter(({ metadata }) => !revoked.has(metadata.name))
      .flatMap((object) => storageNodeOf(object, nodeSelector) ?? []);
    for (const { name } of nodes) this.#everListed.add(name);
    const deleted = new Set([...this.#everListed].filter((name) => !store.get(name)));
    return { nodes, revoked, deleted };
  }

  async #createDefault(signal: AbortSignal): Promise<Outcome> {
    const { client, clusterNodes, logger } = this.#context;
    if (!clusterNodes.store.list().some(({ status }) => status?.storage)) return DONE;
    const type = { apiVersion: SHARED_FILESYSTEM_API_VERSION, kind: SharedFilesystem.kind };
    const name = SHARED_FILESYSTEM_NAME;
    const annotations = { [LAST_APPLIED_ANNOTATION]: JSON.stringify({ ...type, metadata: { name } }) };
    // Not a default of the schema, which would also apply to upgraded clusters.
    const spec = { snapshots: FileSnapshotSchedule.parse({}) };
    const object = { ...type, metadata: { name, labels: MANAGED_BY, annotations }, spec };
    const created = await client
      .create(SHARED_FILESYSTEMS, object, { signal })
      .catch(when(({ isConflict }) => isConflict, undefined));
    if (created) logger.info("created the default SharedFilesystem", {});
    return again(RECHECK_MS);
  }

  async #writeStatus(
    filesystem: SharedFilesystemObject,
    status: SharedFilesystemStatus,
    signal: AbortSignal,
  ): Promise<void> {
    if (isDeepStrictEqual(filesystem.status, status)) return;
    // After a conflict or a deletion, the informer triggers the next attempt.
    const written = await this.#context.client
      .replace(SHARED_FILESYSTEMS, { ...filesystem, status }, { subresource: "status", signal })
      .catch(when(({ isConflict, isNotFound }) => isConflict || isNotFound, undefined));
    if (!written) return;
    for (const event of statusEvents(filesystem.status, status)) this.#record(filesystem, event);
  }

  #record(filesystem: SharedFilesystemObject, event: PlacementEvent): void {
    this.#context.logger.info(event.note, { reason: event.reason });
    this.#context.events.record(filesystem, {
      ...event,
      action: "Reconcile",
      note: event.note.slice(0, 1000),
    });
  }
}

/** With a percentage of memory for jobs, nodes reserve nothing. */
export function reservesCaches(slurm: SlurmClusterObject | undefined): boolean {
  const { memoryPercent } = SlurmClusterSpecSchema.safeParse(slurm?.spec ?? {}).data?.resources ?? {};
  return slurm?.status?.storageCaches === "Scaled" && memoryPercent === undefined;
}
