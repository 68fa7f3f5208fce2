import {
  findCondition,
  JUPYTER_BUILD_LABEL,
  jupyterBuildOf,
  JUPYTERHUB_OPERATOR_NAME as NAME,
  MANAGED_BY,
  NAMESPACE,
  type ClusterNodeObject,
} from "@cluster-os/api";
import type { AnyObject } from "@cluster-os/kube";
import type { Timeouts } from "@cluster-os/std";

export interface OperatorPlacement {
  readonly image: string;
  readonly replicas: number;
}

/** The image that most ready nodes have, so that an upgrade switches once. Undefined if no node has the package. */
export function placeOperator(nodes: readonly ClusterNodeObject[]): OperatorPlacement | undefined {
  const images = new Map<string, { ready: number; all: number }>();
  for (const { status } of nodes) {
    const image = status?.jupyter?.operatorImage;
    if (image === undefined || jupyterBuildOf(image) === undefined) continue;
    const { ready, all } = images.get(image) ?? { ready: 0, all: 0 };
    const isReady = findCondition(status?.conditions, "Ready")?.status === "True";
    images.set(image, { ready: ready + Number(isReady), all: all + 1 });
  }
  const [best] = [...images].sort(
    ([leftImage, left], [rightImage, right]) =>
      right.ready - left.ready ||
      right.all - left.all ||
      rightImage.localeCompare(leftImage, "en", { numeric: true }),
  );
  return best && { image: best[0], replicas: Math.min(2, best[1].all) };
}

/** The counterpart of the chart's deployment.yaml for the other operators. */
export function operatorDeployment({ image, replicas }: OperatorPlacement, timeouts: Timeouts): AnyObject {
  const matchLabels = { "app.kubernetes.io/name": NAME, "app.kubernetes.io/part-of": "cluster-os" };
  const labels = { ...matchLabels, ...MANAGED_BY };
  const pod = {
    serviceAccountName: NAME,
    automountServiceAccountToken: true,
    enableServiceLinks: false,
    priorityClassName: "system-cluster-critical",
    terminationGracePeriodSeconds: 40,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65532,
      runAsGroup: 65532,
      fsGroup: 65532,
      seccompProfile: { type: "RuntimeDefault" },
    },
    nodeSelector: { [JUPYTER_BUILD_LABEL]: jupyterBuildOf(image) },
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels } },
        ],
      },
    },
    tolerations: [
      { key: "node-role.kubernetes.io/control-plane", operator: "Exists", effect: "NoSchedule" },
      ...["not-ready", "unreachable"].map((state) => ({
        key: `node.kubernetes.io/${state}`,
        operator: "Exists",
        effect: "NoExecute",
        tolerationSeconds: timeouts.seconds(30),
      })),
    ],
    containers: [container(image, timeouts)],
    volumes: [{ name: "tmp", emptyDir: {} }],
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: NAME, namespace: NAMESPACE, labels },
    spec: {
      replicas,
      revisionHistoryLimit: 3,
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      selector: { matchLabels },
      template: { metadata: { labels }, spec: pod },
    },
  };
}

function container(image: string, timeouts: Timeouts): object {
  const field = (name: string, fieldPath: string): object => ({
    name,
    valueFrom: { fieldRef: { fieldPath } },
  });
  const probe = (path: string, periodSeconds: number): object => ({
    httpGet: { path, port: "http" },
    periodSeconds: timeouts.seconds(periodSeconds),
    timeoutSeconds: timeouts.seconds(5),
  });
  return {
    name: "operator",
    image,
    imagePullPolicy: "IfNotPresent",
    command: ["/usr/bin/node", "--max-semi-space-size=1", "--optimize-for-size"],
    args: [`/usr/lib/cluster-os/${NAME}.js`],
    env: [
      field("POD_NAME", "metadata.name"),
      field("NODE_NAME", "spec.nodeName"),
      // The node's own balancer notices a dead API server sooner than the Service does.
      field("KUBERNETES_SERVICE_HOST", "status.hostIP"),
      { name: "KUBERNETES_SERVICE_PORT", value: "7443" },
      { name: "CLUSTER_OS_PATIENCE", value: String(timeouts.scale) },
    ],
    ports: [{ name: "http", containerPort: 8080 }],
    startupProbe: { ...probe("/readyz", 1), failureThreshold: 600 },
    livenessProbe: { ...probe("/healthz", 30), failureThreshold: 3 },
    // Takes a hung replica out of the accounts service.
    readinessProbe: { ...probe("/healthz", 10), failureThreshold: 2 },
    // The limit leaves room for helm.
    resources: { requests: { cpu: "20m", memory: "64Mi" }, limits: { memory: "384Mi" } },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ["ALL"] },
    },
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }],
  };
}
