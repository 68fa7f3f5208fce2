import {
  CLUSTER_CONFIGURATION_NAME,
  ENVIRONMENT_RESTORING_ANNOTATION,
  type ClusterConfigurationObject,
  type SlurmClusterObject,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import type { Informer } from "@cluster-os/kube";
import { compareText } from "@cluster-os/std";
import type { WorkspaceContext } from "../context.ts";
import { PODS } from "../volumes/objects.ts";
import type { StoredRecords } from "./architectures.ts";
import { bindingsOf } from "./claims.ts";
import { environmentNodeOf } from "./nodes.ts";
import type { ObservedCluster } from "./observed.ts";
import { settingsOf, sourceOf, type Settings, type Source } from "./source.ts";
import { hostPodOf, jobsOf, type HostPod } from "./usage.ts";
import { SETTLE_MS } from "./versions.ts";

export interface ObserverInformers {
  readonly environments: Informer<SoftwareEnvironmentObject>;
  readonly configurations: Informer<ClusterConfigurationObject>;
  readonly slurmClusters: Informer<SlurmClusterObject>;
}

const UNFINISHED_PODS = { fieldSelector: "status.phase!=Succeeded,status.phase!=Failed", limit: 100 };

/** Collects the input of the decisions. */
export class Observer {
  readonly #context: WorkspaceContext;
  readonly #informers: ObserverInformers;
  #sources = new Map<string, Source>();
  #pods: { readonly at: number; readonly list: readonly HostPod[] } | undefined;

  constructor(context: WorkspaceContext, informers: ObserverInformers) {
    this.#context = context;
    this.#informers = informers;
  }

  async observe(records: StoredRecords, signal: AbortSignal): Promise<ObservedCluster> {
    const { clusterNodes, volumes, clock, timeouts } = this.#context;
    const { configurations, slurmClusters } = this.#informers;
    // Pods matter only while a version is due to go, so they are listed then and not watched.
    const isDue = [...records.values()]
      .flatMap(({ environments }) => environments)
      .some(({ versions }) => versions.some((one) => one.retirement?.lastJobId !== undefined));
    const pods = isDue ? await this.#listPods(signal) : undefined;
    const settings = settingsOf(configurations.store.get(CLUSTER_CONFIGURATION_NAME)?.spec);
    const nodes = clusterNodes.store.list();
    const hasController = slurmClusters.store.list().some(({ status }) => status?.activeController);
    return {
      ...this.#readEnvironments(settings),
      settings,
      nodes: nodes.map(environmentNodeOf).toSorted((a, b) => compareText(a.name, b.name)),
      jobs: jobsOf(nodes, hasController),
      pods,
      bindings: bindingsOf(volumes.store.list()),
      now: Math.floor(clock.wallTime()),
      timeouts,
    };
  }

  /** Parses each file once for each generation and architecture. */
  #readEnvironments(settings: Settings): Pick<ObservedCluster, "objects" | "sourceOf"> {
    const known = this.#sources;
    this.#sources = new Map();
    // One that the operator has adopted has its finalizer. Hiding that one would retire its versions.
    const objects = this.#informers.environments.store
      .list()
      .filter(
        ({ metadata }) => metadata.finalizers ?? !metadata.annotations?.[ENVIRONMENT_RESTORING_ANNOTATION],
      );
    return {
      objects,
      sourceOf: (object, architecture) => {
        const { uid, generation } = object.metadata;
        const key = JSON.stringify([uid, generation, settings.defaultChannels, architecture]);
        const source = this.#sources.get(key) ?? known.get(key) ?? sourceOf(object, settings, architecture);
        this.#sources.set(key, source);
        return source;
      },
    };
  }

  async #listPods(signal: AbortSignal): Promise<readonly HostPod[]> {
    const { client, clock } = this.#context;
    const at = clock.now();
    if (this.#pods && at - this.#pods.at < SETTLE_MS / 2) return this.#pods.list;
    const list: HostPod[] = [];
    let next: string | undefined;
    do {
      const page = await client.list(PODS, { ...UNFINISHED_PODS, continue: next, signal });
      list.push(...page.items.flatMap((pod) => hostPodOf(pod) ?? []));
      next = page.metadata.continue;
    } while (next);
    this.#pods = { at, list };
    return list;
  }
}
