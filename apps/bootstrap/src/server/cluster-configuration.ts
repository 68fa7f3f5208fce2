import {
  CLUSTER_CONFIGURATION_API_VERSION,
  CLUSTER_CONFIGURATION_NAME,
  clusterConfigurationObject,
  type ClusterConfigurationCondition,
  type ClusterConfigurationObject,
  type ObservedCondition,
} from "@cluster-os/api";
import { applyIfNeeded, isSeen, when, writeCondition, type KubeClient } from "@cluster-os/kube";
import type { Logger } from "@cluster-os/std";
import type { ClusterSettings } from "../cluster-settings.ts";
import type { AutopilotView } from "./autopilot/autopilot.ts";
import { CLUSTER_CONFIGURATIONS, createOnce, FIELD_MANAGER } from "./kube.ts";
import { describeMerger } from "./merge/events.ts";
import type { MergerVerdict } from "./merge/merger.ts";

export interface ConfigurationObjectOptions {
  readonly kube: KubeClient;
  readonly settings: Pick<ClusterSettings, "initial" | "problem" | "follow">;
  readonly logger: Logger;
}

type Verdict = Pick<ObservedCondition, "status" | "reason" | "message">;

/** The ClusterConfiguration on a server: every one follows it, and the leading one makes it and says how things stand. */
export class ConfigurationObject {
  readonly #options: ConfigurationObjectOptions;
  #live: ClusterConfigurationObject | undefined;

  constructor(options: ConfigurationObjectOptions) {
    this.#options = options;
  }

  /** Throws while the API does not answer: whoever decides by the settings has to wait for them. */
  async read(): Promise<void> {
    const { kube, settings } = this.#options;
    // Before an upgrade of the package has installed what it brings, there is neither the resource nor a right to it.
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

  /** By the leading server, after a look at it. Where there is none, it is made of what this server goes by. */
  async keep(
    autopilot: AutopilotView | undefined,
    wallTime: number,
    clusters?: MergerVerdict,
  ): Promise<void> {
    const { kube, settings, logger } = this.#options;
    const live = this.#live;
    if (!live) {
      const isNew = await createOnce(kube, clusterConfigurationObject(settings.initial));
      if (isNew) logger.info("created the ClusterConfiguration", { spec: settings.initial });
      return;
    }
    const verdicts = {
      Ready: judgeSpec(settings.problem),
      ...(autopilot && { ServersSettled: judgeServers(autopilot) }),
      ...(clusters && { OnlyCluster: judgeClusters(clusters) }),
    };
    await this.#write(live, verdicts, wallTime);
    if (autopilot) await this.#count(live, autopilot);
  }

  async #write(
    live: ClusterConfigurationObject,
    verdicts: Readonly<Partial<Record<ClusterConfigurationCondition, Verdict>>>,
    wallTime: number,
  ): Promise<void> {
    const { generation: observedGeneration = 0 } = live.metadata;
    const options = { writer: FIELD_MANAGER, nowIso: new Date(wallTime).toISOString() };
    for (const [type, verdict] of Object.entries(verdicts))
      await writeCondition(
        this.#options.kube,
        CLUSTER_CONFIGURATIONS,
        live,
        { type, ...verdict, observedGeneration },
        options,
      );
  }

  async #count(live: ClusterConfigurationObject, { plan, answering }: AutopilotView): Promise<void> {
    const wish: ClusterConfigurationObject = {
      apiVersion: CLUSTER_CONFIGURATION_API_VERSION,
      kind: "ClusterConfiguration",
      metadata: { name: CLUSTER_CONFIGURATION_NAME },
      status: {
        servers: { wanted: plan.wanted, answering },
        observedGeneration: live.metadata.generation ?? 0,
      },
    };
    const options = { fieldManager: FIELD_MANAGER, force: true, subresource: "status" };
    await applyIfNeeded(this.#options.kube, CLUSTER_CONFIGURATIONS, live, wish, options);
  }
}

function judgeSpec(problem: string | undefined): Verdict {
  return problem === undefined
    ? { status: "True", reason: "Followed", message: "" }
    : { status: "False", reason: "Unreadable", message: `${problem}; the last known settings stay in use` };
}

function judgeClusters(verdict: MergerVerdict): Verdict {
  const { reason, message } = describeMerger(verdict);
  return { status: verdict.kind === "alone" ? "True" : "False", reason, message };
}

/** What autopilot wants, and why it waits. */
export function judgeServers({ plan, pause }: Pick<AutopilotView, "plan" | "pause">): Verdict {
  const message = plan.reason;
  if (plan.isSettled === true) return { status: "True", reason: "Settled", message };
  if (pause !== undefined) return { status: "False", reason: "Paused", message };
  return { status: "False", reason: plan.action.kind === "none" ? "Waiting" : "Changing", message };
}
