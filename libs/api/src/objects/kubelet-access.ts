import { SHARED_FILESYSTEM_NAME } from "../storage/names.ts";
import { SharedFilesystem } from "../storage/shared-filesystem.ts";
import { grant, type PlainObject } from "./kubernetes-object.ts";
import { MANAGED_BY } from "./names.ts";

/** On a worker, `cluster-os leave` and `status` have only the kubelet's credentials to read the state of shared storage. */
export function kubeletAccessObjects(): readonly PlainObject[] {
  const { group, plural } = SharedFilesystem;
  return grant({
    name: "cluster-os:kubelets",
    labels: MANAGED_BY,
    subject: { kind: "Group", name: "system:nodes" },
    rules: [
      { apiGroups: [group], resources: [plural], resourceNames: [SHARED_FILESYSTEM_NAME], verbs: ["get"] },
    ],
  });
}
