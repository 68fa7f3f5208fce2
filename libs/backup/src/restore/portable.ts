/** Removes from an object what its cluster had assigned to it. */
import type { AnyObject, ObjectMeta } from "@cluster-os/kube";
import { kindOf, partOf, type Fields } from "../state/format.ts";

/** Annotations that record a controller's progress, or that request one action from it. */
const ASSIGNED_ANNOTATIONS: readonly string[] = [
  "cluster-os.dev/create-without-waiting",
  "cluster-os.dev/recover-epoch",
  "cluster-os.dev/rotate-keys",
  "deployment.kubernetes.io/revision",
  "kubernetes.io/service-account.uid",
  "pv.kubernetes.io/bind-completed",
  "pv.kubernetes.io/bound-by-controller",
  "volume.kubernetes.io/selected-node",
];
const JOB_LABELS: readonly string[] = ["controller-uid", "batch.kubernetes.io/controller-uid"];

export function without<T>(
  fields: Readonly<Record<string, T>> | undefined,
  names: readonly string[],
): Record<string, T> {
  return Object.fromEntries(Object.entries(fields ?? {}).filter(([name]) => !names.includes(name)));
}

/** Owner references go too: the garbage collector deletes an object whose owner's UID does not exist. */
export function portable(object: AnyObject): AnyObject {
  const { apiVersion, kind, metadata } = object;
  const { name, namespace, finalizers } = metadata;
  const isToken = object["type"] === "kubernetes.io/service-account-token";
  const spec = portableSpec(object);
  return {
    ...without(object, isToken ? ["status", "data"] : ["status"]),
    apiVersion,
    kind,
    metadata: {
      name,
      ...(namespace !== undefined && { namespace }),
      labels: without(metadata.labels, JOB_LABELS),
      annotations: without(metadata.annotations, ASSIGNED_ANNOTATIONS),
      // Other controllers add their finalizers again, but provisioners set them only on creation.
      ...(kindOf(object) === "PersistentVolume" && finalizers && { finalizers }),
    },
    ...(spec && { spec }),
  };
}

function portableSpec(object: AnyObject): Fields | undefined {
  const spec = partOf(object, "spec");
  switch (kindOf(object)) {
    case "Service":
      return spec["clusterIP"] === "None" ? spec : without(spec, ["clusterIP", "clusterIPs"]);
    case "Pod":
      return without(spec, ["nodeName", "priority", "ephemeralContainers"]);
    case "Job": {
      if (spec["manualSelector"] === true) return spec;
      const template = spec["template"] as { readonly metadata?: Partial<ObjectMeta> };
      const metadata = { ...template.metadata, labels: without(template.metadata?.labels, JOB_LABELS) };
      return { ...without(spec, ["selector"]), template: { ...template, metadata } };
    }
    case "PersistentVolume": {
      // With the old claim's UID the volume would count as released, and its files would be deleted.
      const claim = spec["claimRef"] as Fields | undefined;
      if (!claim || partOf(object, "status")["phase"] === "Released") return spec;
      return { ...spec, claimRef: without(claim, ["uid", "resourceVersion"]) };
    }
    default:
      return undefined;
  }
}
