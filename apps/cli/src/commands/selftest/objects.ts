/** The Kubernetes objects of a self-test. */
import { NAMESPACE } from "@cluster-os/api";
import type { AnyObject, KubeObject, Resource } from "@cluster-os/kube";

export const NAME = "cluster-os-selftest";
export const LABEL = "cluster-os.dev/selftest";
export const PORT = 8080;
const IMAGE = "registry.local/cluster-os/probe:1";

export const CLAIMS: Resource<KubeObject & { readonly spec?: { readonly volumeName?: string } }> = {
  group: "",
  version: "v1",
  kind: "PersistentVolumeClaim",
  plural: "persistentvolumeclaims",
  namespaced: true,
};

/**
 * A Job without pods. It is the lock against a second test, and owns all other objects. Unless its deadline is extended,
 * Kubernetes deletes it and them, so a test that was killed leaves nothing.
 */
export function ownerObject(activeDeadlineSeconds: number): AnyObject {
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "unused", image: IMAGE }] } };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: NAME, namespace: NAMESPACE },
    spec: { parallelism: 0, completions: 1, activeDeadlineSeconds, ttlSecondsAfterFinished: 0, template },
  };
}

/** Names differ between runs, because the objects of the last one may still be terminating. */
export function nameOf(uid: string, part: string): string {
  return `selftest-${uid.slice(0, 8)}-${part}`;
}

function owned(uid: string, kind: string, part: string, spec: object): AnyObject {
  const name = nameOf(uid, part);
  const ownerReferences = [{ apiVersion: "batch/v1", kind: "Job", name: NAME, uid }];
  return {
    apiVersion: "v1",
    kind,
    metadata: { name, namespace: NAMESPACE, labels: { [LABEL]: name }, ownerReferences },
    spec,
  };
}

/** It requests nothing, so it needs no loan from SLURM and displaces no other pod. */
function pod(
  uid: string,
  part: string,
  node: string,
  container: object,
  volumes: readonly object[] = [],
): AnyObject {
  const resources = { requests: { cpu: "0", memory: "0" }, limits: { memory: "64Mi" } };
  const securityContext = { runAsUser: 65534, runAsGroup: 65534, allowPrivilegeEscalation: false };
  return owned(uid, "Pod", part, {
    nodeSelector: { "kubernetes.io/hostname": node },
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    containers: [{ name: "probe", image: IMAGE, resources, securityContext, ...container }],
    volumes,
  });
}

export function webPod(uid: string, node: string): AnyObject {
  return pod(uid, node, node, { args: ["serve", `:${PORT}`] });
}

export function webService(uid: string, node: string): AnyObject {
  return owned(uid, "Service", node, { selector: { [LABEL]: nameOf(uid, node) }, ports: [{ port: PORT }] });
}

export function claim(uid: string): AnyObject {
  const spec = {
    storageClassName: "cluster-os",
    accessModes: ["ReadWriteMany"],
    resources: { requests: { storage: "16Mi" } },
  };
  return owned(uid, "PersistentVolumeClaim", "data", spec);
}

export function volumePod(uid: string, node: string): AnyObject {
  const container = { args: ["sleep"], volumeMounts: [{ name: "data", mountPath: "/data" }] };
  return pod(uid, `data-${node}`, node, container, [
    { name: "data", persistentVolumeClaim: { claimName: nameOf(uid, "data") } },
  ]);
}
