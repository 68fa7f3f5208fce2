/** Ingress: every node's haproxy passes the host names of the Ingresses on to Traefik's pods. */
import { z } from "zod";
import type { Feature } from "../features/feature.ts";
import { admissionPolicy } from "../objects/admission-policy.ts";
import { USER_ACCESS_LABEL } from "../users/kubeconfig.ts";

/** The same name as in k3s. */
export const INGRESS_CLASS = "traefik";

/** Of the ClusterConfiguration. clusternode-operator writes it. */
export const INGRESSES_SERVED_CONDITION = "IngressesServed";

/**
 * A label with three uses. `allowed` on a user's namespace is an administrator's permission. `accepted` on an Ingress makes
 * Traefik read it. `serving` on a Node says that its haproxy passes on requests.
 */
export const INGRESS_LABEL = "cluster-os.dev/ingress";

/** The label of the Nodes that have {@link TRAEFIK_PATH}. */
export const TRAEFIK_LABEL = "cluster-os.dev/traefik";
export const TRAEFIK_PATH = "/usr/lib/cluster-os/bin/traefik";

/** Runs haproxy on a node without the package cluster-os-jupyter. */
export const INGRESS_UNIT = "cluster-os-ingress.service";

/** The ConfigMap in the namespace cluster-os with {@link IngressRoutes} as JSON. Absent while no Ingress is accepted. */
export const INGRESS_ROUTES = { name: "ingress-routes", key: "routes.json" } as const;

export const MAX_INGRESS_HOSTS = 1000;

const HostName = z.string().regex(/^(\*\.)?[a-z0-9][a-z0-9.-]{0,252}$/);

export const IngressRoutes = z.object({
  /** The ClusterIP of Traefik's Service. */
  address: z.ipv4(),
  /** A leading `*` stands for one label. */
  hosts: z.array(HostName),
  /** The hub's names, which a wildcard does not match. */
  reserved: z.array(HostName),
});
export type IngressRoutes = z.output<typeof IngressRoutes>;

export const IngressNodeStatus = z.object({
  state: z
    .enum(["Off", "Serving", "PortInUse", "Failed"])
    .describe("Off: the cluster has no Ingress. PortInUse: another program listens on port 80 or 443."),
  hasTraefik: z.boolean().describe("Whether Traefik's pods can run on the node. False on ARM64."),
  message: z.string().max(1024).optional().describe("What is wrong, and how to fix it."),
});
export type IngressNodeStatus = z.output<typeof IngressNodeStatus>;

const labelOf = (object: string): string => `${object}.metadata.?labels[?"${INGRESS_LABEL}"].orValue("")`;

export const ingressFeature: Feature = {
  name: "ingress",
  definitions: [],
  agentRules: () => ({
    cluster: [],
    namespaced: [
      {
        apiGroups: [""],
        resources: ["configmaps"],
        resourceNames: [INGRESS_ROUTES.name],
        verbs: ["get", "list", "watch"],
      },
    ],
  }),
  // An Ingress without the label is not refused, because another controller may serve it.
  policies: admissionPolicy({
    name: "cluster-os-user-ingresses",
    namespaceLabel: USER_ACCESS_LABEL,
    matchCondition: `${labelOf("object")} != ""`,
    rules: [{ apiGroups: ["networking.k8s.io"], resources: ["ingresses"], operations: ["CREATE", "UPDATE"] }],
    validations: [
      {
        expression: `${labelOf("namespaceObject")} == "allowed" || authorizer.group("").resource("namespaces").check("patch").allowed()`,
        message: `the label ${INGRESS_LABEL} needs an administrator's permission for this namespace; remove the label`,
      },
    ],
  }),
  useOf: () => undefined,
};
