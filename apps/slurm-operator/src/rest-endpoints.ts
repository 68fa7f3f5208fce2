import { isDeepStrictEqual } from "node:util";
import { NAMESPACE, SERVICE_LABEL, SLURM_REST_SERVICE, slurmRestEndpointsObject } from "@cluster-os/api";
import { RESOURCES, type ApplyOptions, type EndpointSlice, type KubeClient } from "@cluster-os/kube";

/** Points the Service of SLURM's REST API at a mesh address, or at no endpoint. Writes only if the EndpointSlice differs. */
export async function reconcileRestEndpoints(
  client: Pick<KubeClient, "find" | "apply">,
  address: string | undefined,
  options: Pick<ApplyOptions, "fieldManager" | "signal">,
): Promise<void> {
  const ref = { name: SLURM_REST_SERVICE, namespace: NAMESPACE };
  const { signal } = options;
  const present = await client.find(RESOURCES.endpointSlice, ref, { signal });
  const desired = slurmRestEndpointsObject(address);
  if (present ? isSame(present, desired) : address === undefined) return;
  await client.apply(RESOURCES.endpointSlice, desired, { ...options, force: true });
}

/** Compares the fields that affect routing. */
function isSame(present: EndpointSlice, desired: EndpointSlice): boolean {
  const view = ({ metadata, addressType, endpoints, ports }: EndpointSlice) => ({
    service: metadata.labels?.[SERVICE_LABEL],
    addressType,
    endpoints: (endpoints ?? []).map(({ addresses, conditions }) => [addresses, conditions?.ready]),
    ports: ports?.map(({ name, port, protocol }) => [name, port, protocol]),
  });
  return isDeepStrictEqual(view(present), view(desired));
}
