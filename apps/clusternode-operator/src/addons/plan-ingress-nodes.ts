import {
  assignedPorts,
  HUB_PORTS,
  INGRESS_LABEL,
  TRAEFIK_LABEL,
  type IngressNodeStatus,
} from "@cluster-os/api";
import { keyOf, type Node } from "@cluster-os/kube";
import { isNodeReady } from "../plan/kubernetes-node.ts";
import type { Fault } from "./plan-ingresses.ts";
import { byAge, lanOf, MAX_ADDRESSES, type Service } from "./plan-load-balancers.ts";

export interface IngressNodes {
  /** Of Traefik, while there is an Ingress. */
  readonly replicas: number;
  /** The LAN addresses that serve the Ingresses. Empty if there is an obstacle. */
  readonly addresses: readonly string[];
  readonly obstacle: Fault | undefined;
}

export function ingressLabels(status: IngressNodeStatus | undefined): Readonly<Record<string, string>> {
  return {
    ...(status?.hasTraefik && { [TRAEFIK_LABEL]: "installed" }),
    ...(status?.state === "Serving" && { [INGRESS_LABEL]: "serving" }),
  };
}

export function planIngressNodes(
  nodes: readonly Node[],
  services: readonly Service[],
  readyPods: number,
): IngressNodes {
  const labelled = (label: string): Node[] =>
    nodes.filter((node) => isNodeReady(node) && node.metadata.labels?.[label] !== undefined);
  const capable = labelled(TRAEFIK_LABEL).length;
  const lans = labelled(INGRESS_LABEL)
    .sort(byAge)
    .flatMap((node) => lanOf(node)?.addresses ?? []);
  const rival = services.find(({ status }) => assignedPorts(status).some((port) => port in HUB_PORTS));
  const obstacles: readonly (readonly [boolean, string, string])[] = [
    [
      capable === 0,
      "NoTraefikNode",
      "No Ready node can run Traefik, which needs x86-64 and this release. Add or upgrade such a node.",
    ],
    [
      rival !== undefined,
      "PortInUse",
      `The LoadBalancer Service ${rival && keyOf(rival.metadata)} has port 80 or 443. Give it another port.`,
    ],
    [
      readyPods === 0,
      "TraefikNotReady",
      "No pod of Traefik is ready yet. See: kubectl describe pods -n kube-system -l app.kubernetes.io/name=cluster-os-traefik",
    ],
    [
      lans.length === 0,
      "NoAddress",
      "No Ready node passes on requests yet. See status.ingress of the ClusterNodes.",
    ],
  ];
  const [, reason, note = ""] = obstacles.find(([applies]) => applies) ?? [];
  return {
    replicas: capable > 1 ? 2 : 1,
    addresses: reason === undefined ? [...new Set(lans)].slice(0, MAX_ADDRESSES) : [],
    obstacle: reason === undefined ? undefined : { reason, note },
  };
}
