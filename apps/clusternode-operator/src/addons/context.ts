import type { ClusterConfigurationObject, ClusterConfigurationSpec } from "@cluster-os/api";
import type {
  EventRecorder,
  Informer,
  InformerOptions,
  KubeClient,
  KubeObject,
  Node,
} from "@cluster-os/kube";
import type { Clock, Timeouts } from "@cluster-os/std";

export interface Configuration extends ClusterConfigurationObject {
  readonly spec?: Partial<ClusterConfigurationSpec>;
}

/** What the controllers of the add-ons share. */
export interface AddonContext {
  readonly client: KubeClient;
  readonly events: Pick<EventRecorder, "record">;
  readonly nodes: () => readonly Node[];
  readonly configuration: () => Configuration | undefined;
  readonly clock: Clock;
  readonly timeouts: Timeouts;
  readonly nowIso: () => string;
  /** The controller runs after each change of these objects, of the nodes and of the configuration. */
  readonly watch: <T extends KubeObject>(
    options: Pick<InformerOptions<T>, "resource" | "selection" | "keep">,
  ) => Informer<T>["store"];
}

/** A pass may return the milliseconds after which it must run again. */
export type AddonController = (context: AddonContext) => (signal: AbortSignal) => Promise<number | void>;
