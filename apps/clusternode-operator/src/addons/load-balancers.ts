import { isDeepStrictEqual } from "node:util";
import { findCondition, OPERATOR_NAME, PORTS_ASSIGNED_CONDITION, setCondition } from "@cluster-os/api";
import { RESOURCES, type KubeObject, type Resource } from "@cluster-os/kube";
import type { AddonContext, AddonController } from "./context.ts";
import { planLoadBalancers, type Assignment, type Service } from "./plan-load-balancers.ts";

export const SERVICES = RESOURCES.service as Resource<KubeObject> as Resource<Service>;

/** Writes the nodes' addresses into LoadBalancer Services. kube-proxy then forwards their ports, and bootstrap opens them. */
export const loadBalancers: AddonController = (context) => {
  const store = context.watch({ resource: SERVICES });
  const slices = context.watch({
    resource: RESOURCES.endpointSlice,
    selection: { labelSelector: "!service.kubernetes.io/headless" },
  });
  const endpointNodes = ({ metadata: { name, namespace } }: Service): readonly string[] =>
    slices
      .list()
      .filter(
        ({ metadata }) =>
          metadata.namespace === namespace && metadata.labels?.["kubernetes.io/service-name"] === name,
      )
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ nodeName, conditions }) => (conditions?.ready === false ? [] : (nodeName ?? [])));
  return async (signal) => {
    const configuration = context.configuration();
    if (!configuration) return;
    const services = store.list();
    const isEnabled = configuration.spec?.loadBalancers === "Enabled";
    const plan = isEnabled
      ? planLoadBalancers({ services, nodes: context.nodes(), endpointNodes })
      : undefined;
    const writes = services.map((service) => write(context, service, plan?.get(service), signal));
    // One failing Service must not hold up the others.
    await Promise.allSettled(writes);
    await Promise.all(writes);
  };
};

/** Without an assignment, it removes what it wrote earlier and leaves other Services alone. */
async function write(
  { client, events, nowIso }: AddonContext,
  service: Service,
  assignment: Assignment | undefined,
  signal: AbortSignal,
): Promise<void> {
  const { metadata, spec, status = {} } = service;
  const { conditions: before = [], loadBalancer: { ingress: present = [] } = {} } = status;
  const type = PORTS_ASSIGNED_CONDITION;
  const previous = findCondition(before, type);
  if (!assignment && !previous) return;
  const conditions = assignment
    ? setCondition(before, { type, ...assignment.condition, observedGeneration: 0 }, nowIso())
    : before.filter((condition) => condition !== previous);
  const ports = spec.ports?.map(({ port, protocol }) => ({ port, protocol }));
  const ingress = (assignment?.addresses ?? []).map((ip) => ({ ip, ipMode: "VIP", ports }));
  const isNewResult = previous?.message !== assignment?.condition.message;
  if (!isNewResult && isDeepStrictEqual(ingress, present)) return;
  // The resource version makes the write fail if the ports changed after they were checked.
  const patch = {
    metadata: { resourceVersion: metadata.resourceVersion },
    status: { conditions, loadBalancer: { ingress } },
  };
  await client.patch(SERVICES, metadata, patch, {
    fieldManager: OPERATOR_NAME,
    subresource: "status",
    signal,
  });
  if (!assignment || !isNewResult) return;
  const { reason, message: note } = assignment.condition;
  events.record(service, {
    type: ingress.length > 0 ? "Normal" : "Warning",
    reason,
    action: "AssignPorts",
    note,
  });
}
