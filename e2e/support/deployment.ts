import { kubectlJson, must } from "./cluster-os.ts";

const NAME = "wanderer";

interface Pod {
  readonly metadata: { readonly deletionTimestamp?: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: { readonly containerStatuses?: readonly { readonly ready: boolean }[] };
}

/** Creates a one-pod Deployment that prefers this node and sets no tolerations for a failed node. */
export async function deployOn(node: string): Promise<void> {
  const labels = { app: NAME };
  const isNode = { key: "kubernetes.io/hostname", operator: "In", values: [node] };
  const preference = { weight: 100, preference: { matchExpressions: [isNode] } };
  const deployment = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: NAME },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [preference] } },
          containers: [{ name: NAME, image: "registry.local/pause:3.10.1", imagePullPolicy: "Never" }],
          terminationGracePeriodSeconds: 0,
        },
      },
    },
  };
  await must(["kubectl", "apply", "--filename=-"], { input: JSON.stringify(deployment) });
}

/** Returns the node of the Deployment's ready pod, ignoring terminating pods. */
export async function deployedOn(): Promise<string | undefined> {
  const { items } = await kubectlJson<{ readonly items: readonly Pod[] }>(
    "get",
    "pods",
    `--selector=app=${NAME}`,
  );
  return items.find(
    ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined && status.containerStatuses?.every(({ ready }) => ready),
  )?.spec.nodeName;
}
