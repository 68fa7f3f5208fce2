import { resolve } from "node:path";

export const CHART = resolve(import.meta.dirname, "../../../infra/charts/jupyterhub");

export const IMAGES = {
  notebookImage: "registry.local/cluster-os/jupyter:123456789012",
  operatorImage: "registry.local/cluster-os/jupyterhub-operator:0.1.0-0123456789ab",
};

/** A pod of the shape that the hub's KubeSpawner creates. */
export function notebookPod(
  uid: number,
  spec: object = {},
  containerSecurity: object = {},
  groups = "",
): object {
  const files = ["passwd", "group"];
  const annotations = { "cluster-os.dev/group": `root:x:0:\nnogroup:x:65534:\nada:x:${uid}:\n${groups}` };
  const user = { runAsUser: uid, runAsGroup: uid, runAsNonRoot: true };
  const restrictions = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "jupyter-ada", namespace: "jupyterhub", annotations },
    spec: {
      automountServiceAccountToken: false,
      securityContext: { ...user, seccompProfile: { type: "RuntimeDefault" } },
      initContainers: [],
      containers: [
        {
          name: "notebook",
          image: IMAGES.notebookImage,
          env: [{ name: "USER", value: "ada" }],
          lifecycle: {},
          volumeMounts: files.map((file) => ({ name: "account", mountPath: `/etc/${file}`, subPath: file })),
          ports: [{ containerPort: 8888 }],
          securityContext: { ...user, ...restrictions, ...containerSecurity },
        },
      ],
      volumes: [
        { name: "home", hostPath: { path: "/home", type: "Directory" } },
        { name: "shm", emptyDir: { medium: "Memory" } },
        {
          name: "account",
          downwardAPI: {
            items: files.map((path) => ({
              path,
              fieldRef: { fieldPath: `metadata.annotations['cluster-os.dev/${path}']` },
            })),
          },
        },
      ],
      ...spec,
    },
  };
}
