import { CLUSTER_CONFIGURATION_NAME } from "@cluster-os/api";
import { feed, type Informer, type Node, type Predicate } from "@cluster-os/kube";
import type { ControllerContext } from "@cluster-os/kube/operator";
import { again, DONE } from "@cluster-os/reconcile";
import type { Controller } from "@cluster-os/reconcile/drivers";
import { ingresses } from "./ingresses.ts";
import { loadBalancers } from "./load-balancers.ts";
import { metricsApi } from "./metrics-api.ts";
import { metricsStart } from "./metrics-start.ts";
import { operatorReplicas } from "./operator-replicas.ts";
import { CONFIGURATIONS, policyEnforcement } from "./policy-enforcement.ts";

const CONTROLLERS = {
  ingresses,
  "load-balancers": loadBalancers,
  "metrics-api": metricsApi,
  "metrics-start": metricsStart,
  "operator-replicas": operatorReplicas,
  "policy-enforcement": policyEnforcement,
};

/** Each controller decides for the whole cluster at once. */
const ONE_KEY = { map: (): readonly string[] => [CLUSTER_CONFIGURATION_NAME] };

export function addAddonControllers(
  context: ControllerContext,
  nodes: Informer<Node>,
  isRelevant: Predicate<Node>,
): void {
  const { client, events, clock, timeouts, watch } = context;
  const configurations = watch(CONFIGURATIONS);
  for (const [name, create] of Object.entries(CONTROLLERS)) {
    const controller: Controller = context.addController(name, (_key, signal) =>
      reconcile(signal).then((ms) => (typeof ms === "number" ? again(ms) : DONE)),
    );
    const reconcile = create({
      client,
      events,
      clock,
      timeouts,
      nodes: () => nodes.store.list(),
      configuration: () => configurations.store.get(CLUSTER_CONFIGURATION_NAME),
      nowIso: () => new Date(clock.wallTime()).toISOString().replace(/\.\d+Z$/, "Z"),
      watch: ({ resource, ...options }) => {
        const informer = watch(resource, options);
        feed(informer, controller, ONE_KEY);
        return informer.store;
      },
    });
    feed(configurations, controller, ONE_KEY);
    feed(nodes, controller, { ...ONE_KEY, when: isRelevant });
  }
}
