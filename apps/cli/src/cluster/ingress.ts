import {
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  findCondition,
  INGRESSES_SERVED_CONDITION,
  type ClusterConfigurationObject,
  type ClusterProblem,
} from "@cluster-os/api";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { tryApi } from "./api-call.ts";
import type { Host } from "./hosts.ts";

type Kind = "ingress-unavailable" | "ingress-rejected";

const KINDS: Readonly<Record<string, Kind>> = {
  Unavailable: "ingress-unavailable",
  Rejected: "ingress-rejected",
};

/** Needs root on a server, and is empty otherwise. */
export async function readIngressProblems(server: Host | undefined): Promise<readonly ClusterProblem[]> {
  if (!server) return [];
  const configuration = await tryApi(
    server,
    { what: "read the ClusterConfiguration", timeoutSeconds: 4 },
    (client) =>
      client.find(resourceOfDefinition<ClusterConfigurationObject>(ClusterConfiguration), {
        name: CLUSTER_CONFIGURATION_NAME,
      }),
  ).catch(() => undefined);
  return ingressProblems(configuration);
}

export function ingressProblems(
  configuration: Pick<ClusterConfigurationObject, "status"> | undefined,
): readonly { readonly kind: Kind; readonly message: string }[] {
  const { reason = "", message = "" } =
    findCondition(configuration?.status?.conditions, INGRESSES_SERVED_CONDITION) ?? {};
  const kind = KINDS[reason];
  return kind === undefined ? [] : [{ kind, message }];
}
