import { CLUSTER_CONFIGURATION_NAME } from "@cluster-os/api";
import { feed, Informer, type Manager, type Node, type Predicate } from "@cluster-os/kube";
import type { OperatorContext } from "@cluster-os/kube/operator";
import { again, DONE } from "@cluster-os/reconcile";
import { Controller } from "@cluster-os/reconcile/drivers";
import type { AddonContext } from "./context.ts";
import { loadBalancers } from "./load-balancers.ts";
import { metricsApi } from "./metrics-api.ts";
import { metricsStart } from "./metrics-start.ts";
import { operatorReplicas } from "./operator-replicas.ts";
import { CONFIGURATIONS, policyEnforcement } from "./policy-enforcement.ts";

const CONTROLLERS = {
  "load-balancers": loadBalancers,
  "metrics-api": metricsApi,
  "metrics-start": metricsStart,
  "operator-replicas": operatorReplicas,
  "policy-enforcement": policyEnforcement,
};

/** Each controller decides for the whole cluster at once. */
const ONE_KEY = { map: (): readonly string[] => [CLUSTER_CONFIGURATION_NAME] };

export interface AddonOptions extends OperatorContext, Pick<AddonContext, "events"> {
  readonly nodes: Informer<Node>;
  readonly isRelevant: Predicate<Node>;
  readonly inactivityMs?: number;
}

export function addAddonControllers(manager: Manager, options: AddonOptions): void {
  const { client, events, nodes, metrics, clock, rng, logger, inactivityMs, patience = 1 } = options;
  const watching = {
    client,
    clock,
    rng,
    logger,
    metrics: metrics.informers,
    ...(inactivityMs !== undefined && { inactivityMs }),
  };
  const configurations = new Informer({ ...watching, resource: CONFIGURATIONS });
  manager.addInformer(configurations);
  for (const [name, create] of Object.entries(CONTROLLERS)) {
    const controller: Controller = new Controller({
      name,
      reconcile: (_key, signal) =>
        reconcile(signal).then((ms) => (typeof ms === "number" ? again(ms) : DONE)),
      concurrency: 1,
      timeoutMs: 30_000 * patience,
      clock,
      rng,
      logger,
      metrics: metrics.ofController(name),
    });
    const reconcile = create({
      client,
      events,
      clock,
      patience,
      nodes: () => nodes.store.list(),
      configuration: () => configurations.store.get(CLUSTER_CONFIGURATION_NAME),
      nowIso: () => new Date(clock.wallTime()).toISOString().replace(/\.\d+Z$/, "Z"),
      watch: (what) => {
        const informer = new Informer({ ...watching, ...what });
        manager.addInformer(informer);
        feed(informer, controller, ONE_KEY);
        return informer.store;
      },
    });
    feed(configurations, controller, ONE_KEY);
    feed(nodes, controller, { ...ONE_KEY, when: options.isRelevant });
    manager.addController(controller);
  }
}
