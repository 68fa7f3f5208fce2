import { toBase64, utf8 } from "@cluster-os/std";
import { SLURM_TOKEN_API_VERSION } from "./slurm-token.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";

/** TCP port of slurmrestd, on the mesh address of the controller's node only. */
export const SLURM_REST_PORT = 6820;

/** Name of the Service and EndpointSlice through which pods reach slurmrestd. */
export const SLURM_REST_SERVICE = "slurmrestd";

/** The URL of SLURM's REST API for pods. On the nodes themselves, it is at port 6820 of `slurmctl`. */
export const SLURM_REST_URL = `http://${SLURM_REST_SERVICE}.${NAMESPACE}.svc:${SLURM_REST_PORT}`;

/** The label that links an EndpointSlice to its Service. */
export const SERVICE_LABEL = "kubernetes.io/service-name";

/** The entries allowed in a token Secret, named like the environment variables that clients expect. */
export const SLURM_TOKEN_ENTRIES = ["SLURM_JWT", "SLURM_USER_NAME", "SLURMRESTD_URL"] as const;

/** The type of token Secrets. slurm-operator may write no other Secrets in users' namespaces. */
export const SLURM_TOKEN_SECRET_TYPE = "cluster-os.dev/slurm-token";

/**
 * Builds the EndpointSlice of Service {@link SLURM_REST_SERVICE}. Without an address, it has no endpoints.
 */
export function slurmRestEndpointsObject(address: string | undefined) {
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name: SLURM_REST_SERVICE,
      namespace: NAMESPACE,
      labels: { ...MANAGED_BY, [SERVICE_LABEL]: SLURM_REST_SERVICE },
    },
    addressType: "IPv4" as const,
    endpoints: address === undefined ? [] : [{ addresses: [address], conditions: { ready: true } }],
    ports: [{ name: "http", port: SLURM_REST_PORT, protocol: "TCP" }],
  } satisfies PlainObject;
}

/** The token issued for a SlurmToken. If none is issued, the Secret is empty. */
export interface IssuedSlurmToken {
  readonly user: string;
  readonly token: string;
}

/** Builds a SlurmToken's Secret, which is garbage-collected with it. */
export function slurmTokenSecretObject(
  owner: { readonly name: string; readonly namespace: string; readonly uid: string },
  issued: IssuedSlurmToken | undefined,
) {
  const { name, namespace, uid } = owner;
  const text = (value: string): string => toBase64(utf8(value));
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name,
      namespace,
      labels: MANAGED_BY,
      ownerReferences: [
        { apiVersion: SLURM_TOKEN_API_VERSION, kind: "SlurmToken", name, uid, controller: true },
      ],
    },
    type: SLURM_TOKEN_SECRET_TYPE,
    data: issued
      ? {
          SLURM_JWT: text(issued.token),
          SLURM_USER_NAME: text(issued.user),
          SLURMRESTD_URL: text(SLURM_REST_URL),
        }
      : {},
  } satisfies PlainObject;
}
