import { NAMESPACE } from "@cluster-os/api";
import { Controller, type ControllerOptions } from "@cluster-os/reconcile/drivers";
import { Timeouts, type Clock, type Logger, type Rng } from "@cluster-os/std";
import type { KubeClient } from "../client/client.ts";
import { Informer, type InformerOptions } from "../informer/informer.ts";
import { LeaderElector, type LeaderElectorOptions } from "../leader/elector.ts";
import { OPERATOR_ELECTION_TIMES, scaledElection, type ElectionTimes } from "../leader/plan.ts";
import type { KubeObject } from "../object.ts";
import type { Resource } from "../resource.ts";
import { EventRecorder } from "../write/event-recorder.ts";
import { Manager, type ManagerOptions } from "./manager.ts";
import type { KubeMetrics } from "./metrics.ts";

/** The dependencies of an operator: its API client, identity and runtime services. */
export interface OperatorContext {
  readonly client: KubeClient;
  readonly metrics: KubeMetrics;
  /** The identity for leader election: the pod's name and a random suffix, so that it is unique across restarts. */
  readonly identity: string;
  /** The name of the Kubernetes Node that this process runs on, if known. */
  readonly node?: string;
  /** The address for /healthz, /readyz and /metrics. */
  readonly listen: { readonly port: number; readonly host?: string };
  /** @deprecated Use `client.timeouts`. */
  readonly patience?: number;
  readonly onLost: LeaderElectorOptions["onLost"];
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

export interface ControllerContextOptions
  extends
    OperatorContext,
    Pick<LeaderElectorOptions, "isMisplaced" | "onAnswer">,
    Pick<ManagerOptions, "graceMs">,
    Pick<InformerOptions<KubeObject>, "inactivityMs"> {
  /** The operator's name, which also names its Lease and the source of its events. */
  readonly name: string;
  /** Before scaling. Default: {@link OPERATOR_ELECTION_TIMES}. */
  readonly electionTimes?: ElectionTimes;
  /** See {@link ManagerOptions.hasColdStandby}. Default: true. */
  readonly hasColdStandby?: boolean;
}

export interface AddControllerOptions extends Pick<ControllerOptions, "concurrency"> {
  /** The timeout of one reconcile, before scaling. Default 30 s. */
  readonly timeoutMs?: number;
  /** Called when this replica leads, just before the controller starts. */
  readonly onStart?: () => void;
}

/** What the controllers of one operator share. They start when every informer has synced and this replica leads. */
export interface ControllerContext extends Pick<
  OperatorContext,
  "client" | "metrics" | "clock" | "rng" | "logger"
> {
  readonly timeouts: Timeouts;
  readonly manager: Manager;
  readonly elector: LeaderElector;
  readonly events: EventRecorder;
  /** Creates an informer and adds it to the manager. The operator needs `list` and `watch` on the resource. */
  readonly watch: <T extends KubeObject>(
    resource: Resource<T>,
    options?: Pick<InformerOptions<T>, "selection" | "indexers" | "keep" | "keepManagedFields" | "pageSize">,
  ) => Informer<T>;
  /** Creates a controller with metrics and a timeout, and adds it to the manager. Connect informers to it with `feed`. */
  readonly addController: (
    name: string,
    reconcile: ControllerOptions["reconcile"],
    options?: AddControllerOptions,
  ) => Controller;
}

/** A page is buffered as text, and a Node or a ClusterNode can be tens of kilobytes. */
const PAGE_SIZE = 100;
const RECONCILE_TIMEOUT_MS = 30_000;

/** Creates an operator's manager, leader election and event recorder, without any informer or controller. */
export function createControllerContext(options: ControllerContextOptions): ControllerContext {
  const { client, metrics, identity, clock, rng, logger, inactivityMs, hasColdStandby = true } = options;
  const timeouts = options.patience === undefined ? client.timeouts : new Timeouts(options.patience);
  const common = { client, clock, rng, logger };
  const times = scaledElection(timeouts, options.electionTimes ?? OPERATOR_ELECTION_TIMES);
  const elector = new LeaderElector({ ...options, namespace: NAMESPACE, times });
  const manager = new Manager({ ...options, elector, hasColdStandby });
  const events = new EventRecorder({
    ...common,
    controller: `cluster-os.dev/${options.name}`,
    instance: identity,
  });
  return {
    ...common,
    metrics,
    timeouts,
    manager,
    elector,
    events,
    watch: (resource, more) => {
      const informer = new Informer({
        ...common,
        ...(inactivityMs !== undefined && { inactivityMs }),
        pageSize: PAGE_SIZE,
        ...more,
        resource,
        metrics: metrics.informers,
      });
      manager.addInformer(informer);
      return informer;
    },
    addController: (name, reconcile, { timeoutMs = RECONCILE_TIMEOUT_MS, onStart, ...more } = {}) => {
      const controller = new Controller({
        ...common,
        ...more,
        name,
        reconcile,
        timeoutMs: timeouts.ms(timeoutMs),
        stuckAfterMs: timeouts.ms(RECONCILE_TIMEOUT_MS),
        metrics: metrics.ofController(name),
      });
      manager.addController({
        name,
        get isHealthy() {
          return controller.isHealthy;
        },
        start: () => {
          onStart?.();
          controller.start();
        },
        abort: () => controller.abort(),
        stop: async (graceMs) => {
          await controller.stop(graceMs);
          await events.flush();
        },
      });
      return controller;
    },
  };
}
