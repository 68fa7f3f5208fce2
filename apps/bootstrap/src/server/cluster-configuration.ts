import {
  CLUSTER_CONFIGURATION_API_VERSION,
  CLUSTER_CONFIGURATION_NAME,
  clusterConfigurationObject,
  initialNetbootDigests,
  type ClusterConfigurationCondition,
  type ClusterConfigurationObject,
  type ObservedCondition,
} from "@cluster-os/api";
import { applyIfNeeded, isSeen, when, writeCondition, type KubeClient } from "@cluster-os/kube";
import type { Logger } from "@cluster-os/std";
import { loggable, type ClusterSettings } from "../cluster-settings.ts";
import type { AutopilotView } from "./autopilot/autopilot.ts";
import { CLUSTER_CONFIGURATIONS, createOnce, FIELD_MANAGER } from "./kube.ts";
import { describeMergeStatus } from "./merge/events.ts";
import type { MergeStatus } from "./merge/controller.ts";

export interface ConfigurationObjectOptions {
  readonly kube: KubeClient;
  readonly settings: Pick<ClusterSettings, "initial" | "isNew" | "problem" | "follow">;
  readonly logger: Logger;
}

type ConditionState = Pick<ObservedCondition, "status" | "reason" | "message">;

/** A server's access to the ClusterConfiguration. Every server applies its spec; the leader creates it and writes its status. */
export class ConfigurationObject {
  readonly #options: ConfigurationObjectOptions;
  #live: ClusterConfigurationObject | undefined;

  constructor(options: ConfigurationObjectOptions) {
    this.#options = options;
  }

  /** Reads and applies the spec. Throws while the API is unreachable, so that decisions that depend on the settings wait. */
  async read(): Promise<void> {
    const { kube, settings } = this.#options;
    // Until a package upgrade has installed its manifests, the resource and the permission to read it may not exist.
    this.#live = await kube
      .find(CLUSTER_CONFIGURATIONS, { name: CLUSTER_CONFIGURATION_NAME })
      .catch(when<ClusterConfigurationObject | undefined>((error) => error.isForbidden, undefined));
    if (this.#live) await settings.follow(this.#live.spec);
  }

  /** Like {@link read}, for the object as a watch shows it. A version older than the last one read is ignored. */
  async follow(watched: ClusterConfigurationObject | undefined): Promise<void> {
    if (!isSeen(watched?.metadata.resourceVersion, this.#live?.metadata.resourceVersion))
      this.#live = watched;
    if (this.#live) await this.#options.settings.follow(this.#live.spec);
  }

  /** Updates the status, or creates a missing object from this server's initial settings. The leader calls it after a read. */
  async reconcile(
    autopilot: AutopilotView | undefined,
    wallTime: number,
    clusters?: MergeStatus,
  ): Promise<void> {
    const { kube, settings, logger } = this.#options;
    const live = this.#live;
    if (!live) {
      // A new cluster has no installer of 0.2.0 to adopt.
      if (settings.isNew) await createOnce(kube, initialNetbootDigests());
      const isNew = await createOnce(kube, clusterConfigurationObject(settings.initial));
      if (isNew) logger.info("created the ClusterConfiguration", { spec: loggable(settings.initial) });
      return;
    }
    const conditions = {
      Ready: specCondition(settings.problem),
      ...(autopilot && { ServersSettled: serversSettledCondition(autopilot) }),
      ...(clusters && { OnlyCluster: onlyClusterCondition(clusters) }),
    };
    await this.#write(live, conditions, wallTime);
    if (autopilot) await this.#writeServerCounts(live, autopilot);
  }

  async #write(
    live: ClusterConfigurationObject,
    conditions: Readonly<Partial<Record<ClusterConfigurationCondition, ConditionState>>>,
    wallTime: number,
  ): Promise<void> {
    const { generation: observedGeneration = 0 } = live.metadata;
    const options = { writer: FIELD_MANAGER, nowIso: new Date(wallTime).toISOString() };
    for (const [type, state] of Object.entries(conditions))
      await writeCondition(
        this.#options.kube,
        CLUSTER_CONFIGURATIONS,
        live,
        { type, ...state, observedGeneration },
        options,
      );
  }

  async #writeServerCounts(
    live: ClusterConfigurationObject,
    { plan, healthyVoters }: AutopilotView,
  ): Promise<void> {
    const desired: ClusterConfigurationObject = {
      apiVersion: CLUSTER_CONFIGURATION_API_VERSION,
      kind: "ClusterConfiguration",
      metadata: { name: CLUSTER_CONFIGURATION_NAME },
      status: {
        servers: { wanted: plan.wanted, answering: healthyVoters },
        observedGeneration: live.metadata.generation ?? 0,
      },
    };
    const options = { fieldManager: FIELD_MANAGER, force: true, subresource: "status" };
    await applyIfNeeded(this.#options.kube, CLUSTER_CONFIGURATIONS, live, desired, options);
  }
}

function specCondition(problem: string | undefined): ConditionState {
  return problem === undefined
    ? { status: "True", reason: "Followed", message: "" }
    : { status: "False", reason: "Unreadable", message: `${problem}; the last known settings stay in use` };
}

function onlyClusterCondition(state: MergeStatus): ConditionState {
  const { reason, message } = describeMergeStatus(state);
  return { status: state.kind === "alone" ? "True" : "False", reason, message };
}

/** Computes the ServersSettled condition from autopilot's plan. */
export function serversSettledCondition({
  plan,
  pause,
}: Pick<AutopilotView, "plan" | "pause">): ConditionState {
  const message = plan.reason;
  if (plan.isSettled === true) return { status: "True", reason: "Settled", message };
  if (pause !== undefined) return { status: "False", reason: "Paused", message };
  return { status: "False", reason: plan.action.kind === "none" ? "Waiting" : "Changing", message };
}
