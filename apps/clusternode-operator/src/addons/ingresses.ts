import { isDeepStrictEqual } from "node:util";
import {
  INGRESS_CLASS,
  INGRESS_LABEL,
  INGRESS_ROUTES,
  INGRESSES_SERVED_CONDITION,
  JupyterHub,
  MANAGED_BY,
  NAMESPACE,
  OPERATOR_NAME,
  USER_ACCESS_LABEL,
  type IngressRoutes,
  type JupyterHubObject,
} from "@cluster-os/api";
import {
  keyOf,
  resourceOfDefinition,
  RESOURCES,
  writeCondition,
  type KubeObject,
  type Resource,
} from "@cluster-os/kube";
import type { ConditionResult } from "../plan/condition-result.ts";
import type { AddonContext, AddonController } from "./context.ts";
import { SERVICES } from "./load-balancers.ts";
import { planIngressNodes } from "./plan-ingress-nodes.ts";
import {
  isAccepted,
  isDefaultClass,
  isOwnClass,
  planIngresses,
  type Fault,
  type Ingress,
  type IngressPlan,
} from "./plan-ingresses.ts";
import { CONFIGURATIONS } from "./policy-enforcement.ts";

const TRAEFIK = { namespace: "kube-system", name: "cluster-os-traefik" };
const ROUTES = { namespace: NAMESPACE, name: INGRESS_ROUTES.name };
const NETWORKING = { group: "networking.k8s.io", version: "v1" };
export const INGRESSES: Resource<Ingress> = {
  ...NETWORKING,
  kind: "Ingress",
  plural: "ingresses",
  namespaced: true,
};
export const CLASSES: Resource = {
  ...NETWORKING,
  kind: "IngressClass",
  plural: "ingressclasses",
  namespaced: false,
};
/** Events expire after an hour. */
const REPEAT_MS = 30 * 60_000;

/** Runs Traefik while there is an Ingress, tells the nodes its host names, and reports the result. */
export const ingresses: AddonController = (context) => {
  const { client, watch } = context;
  const named = ({ namespace, name }: typeof TRAEFIK) => ({
    namespace,
    fieldSelector: `metadata.name=${name}`,
  });
  const all = watch({ resource: INGRESSES });
  const classes = watch({ resource: CLASSES });
  const services = watch({ resource: SERVICES });
  const hubs = watch({ resource: resourceOfDefinition<JupyterHubObject>(JupyterHub) });
  const deployments = watch({ resource: RESOURCES.deployment, selection: named(TRAEFIK) });
  const configMaps = watch({ resource: RESOURCES.configMap, selection: named(ROUTES) });
  const forbidden = watch({
    resource: RESOURCES.namespace,
    selection: { labelSelector: `${USER_ACCESS_LABEL},${INGRESS_LABEL}!=allowed` },
  });
  const record = eventsOf(context);

  const writeClass = async ({ ingressClass }: IngressPlan, signal: AbortSignal): Promise<void> => {
    const present = classes.list().find(isOwnClass);
    if (!ingressClass && present) await client.delete(CLASSES, { name: INGRESS_CLASS }, { signal });
    if (ingressClass && (!present || isDefaultClass(present) !== isDefaultClass(ingressClass)))
      await client.apply(CLASSES, ingressClass, { fieldManager: OPERATOR_NAME, force: true, signal });
  };
  const writeRoutes = async ({ hosts, reserved }: IngressPlan, signal: AbortSignal): Promise<void> => {
    const present = configMaps.list()[0];
    const address = services.get(keyOf(TRAEFIK))?.spec.clusterIP;
    if (hosts.length === 0 && present) await client.delete(RESOURCES.configMap, ROUTES, { signal });
    if (hosts.length === 0 || address === undefined) return;
    const routes: IngressRoutes = { address, hosts: [...hosts], reserved: [...reserved] };
    const data = { [INGRESS_ROUTES.key]: JSON.stringify(routes) };
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...ROUTES, labels: MANAGED_BY }, data };
    if (!isDeepStrictEqual(present?.data, data))
      await client.apply(RESOURCES.configMap, object, { fieldManager: OPERATOR_NAME, force: true, signal });
  };
  const scale = async (replicas: number, signal: AbortSignal): Promise<void> => {
    const spec = deployments.list()[0]?.["spec"] as { paused?: boolean; replicas?: number } | undefined;
    if (spec && (spec.paused || spec.replicas !== replicas))
      await client.patch(RESOURCES.deployment, TRAEFIK, { spec: { paused: false, replicas } }, { signal });
  };

  return async (signal) => {
    const live = context.configuration();
    if (!live) return undefined;
    const isEnabled = live.spec?.ingress === "Enabled";
    const plan = planIngresses({
      isEnabled,
      ingresses: all.list(),
      classes: classes.list(),
      forbidden: new Set(forbidden.list().map(({ metadata }) => metadata.name)),
      services: new Set(services.list().map(({ metadata }) => keyOf(metadata))),
      hubTls: hubs.list()[0]?.spec?.tls,
    });
    const { readyReplicas = 0 } = (deployments.list()[0]?.["status"] ?? {}) as { readyReplicas?: number };
    const { replicas, addresses, obstacle } = planIngressNodes(
      context.nodes(),
      services.list(),
      readyReplicas,
    );
    const faults = new Map<Ingress, Fault>();
    for (const [ingress, { hosts, fault = hosts.length > 0 ? obstacle : undefined }] of plan.verdicts)
      if (fault) faults.set(ingress, fault);
    record(faults);
    const isUsed = plan.hosts.length > 0;
    const result = isEnabled ? resultOf(isUsed ? obstacle : undefined, faults) : OFF;
    const condition = {
      type: INGRESSES_SERVED_CONDITION,
      ...result,
      observedGeneration: live.metadata.generation ?? 0,
    };
    const writes = [
      writeClass(plan, signal),
      writeRoutes(plan, signal),
      scale(isUsed ? replicas : 0, signal),
      ...all
        .list()
        .map((one) =>
          writeIngress(context, one, plan.verdicts.get(one)?.hosts.length ? addresses : undefined, signal),
        ),
      writeCondition(client, CONFIGURATIONS, live, condition, {
        writer: OPERATOR_NAME,
        nowIso: context.nowIso(),
        signal,
      }),
    ];
    // One failing write must not hold up the others.
    await Promise.allSettled(writes);
    await Promise.all(writes);
    return faults.size > 0 ? REPEAT_MS : undefined;
  };
};

const OFF: ConditionResult = { status: "False", reason: "Disabled", message: "spec.ingress is not Enabled." };

function resultOf(obstacle: Fault | undefined, faults: ReadonlyMap<KubeObject, Fault>): ConditionResult {
  if (obstacle)
    return { status: "False", reason: "Unavailable", message: `No Ingress is served. ${obstacle.note}` };
  const [first] = faults;
  if (!first) return { status: "True", reason: "Served", message: "" };
  const more = faults.size > 1 ? ` Other Ingresses with a warning: ${faults.size - 1}.` : "";
  const message = `The Ingress ${keyOf(first[0].metadata)} is not fully served. ${first[1].note}${more}`;
  return { status: "False", reason: "Rejected", message };
}

/** Without addresses, it removes what it wrote earlier and leaves other Ingresses alone. */
async function writeIngress(
  { client }: AddonContext,
  ingress: Ingress,
  addresses: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<void> {
  const wanted = (addresses ?? []).map((ip) => ({ ip }));
  const present = ingress.status?.loadBalancer?.ingress ?? [];
  const label = addresses ? "accepted" : undefined;
  const isCurrent = ingress.metadata.labels?.[INGRESS_LABEL] === label && isDeepStrictEqual(wanted, present);
  if (isCurrent || (!addresses && !isAccepted(ingress))) return;
  // A write to the status can change labels but not the spec, so the operator needs no permission to change routes.
  const patch = {
    metadata: {
      resourceVersion: ingress.metadata.resourceVersion,
      labels: { [INGRESS_LABEL]: label ?? null },
    },
    status: { loadBalancer: { ingress: wanted } },
  };
  await client.patch(INGRESSES, ingress.metadata, patch, {
    fieldManager: OPERATOR_NAME,
    subresource: "status",
    signal,
  });
}

/** Records each fault when it appears, and again before its event expires. */
function eventsOf({ events, clock }: AddonContext): (faults: ReadonlyMap<Ingress, Fault>) => void {
  let recorded = new Map<string, number>();
  return (faults) => {
    const before = recorded;
    recorded = new Map();
    for (const [ingress, fault] of faults) {
      const key = `${ingress.metadata.uid} ${fault.note}`;
      const at = before.get(key) ?? -Infinity;
      const isDue = clock.now() - at >= REPEAT_MS;
      recorded.set(key, isDue ? clock.now() : at);
      if (isDue) events.record(ingress, { type: "Warning", action: "Serve", ...fault });
    }
  };
}
