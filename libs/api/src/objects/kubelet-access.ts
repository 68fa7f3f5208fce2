import { NETBOOT_DIGESTS_CONFIG_MAP } from "../netboot.ts";
import { SHARED_FILESYSTEM_NAME } from "../storage/names.ts";
import { SharedFilesystem } from "../storage/shared-filesystem.ts";
import { grant, type PlainObject } from "./kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "./names.ts";

/** On a worker, `cluster-os leave`, `status` and `netboot` have only the kubelet's credentials to read the state of shared storage. */
export function kubeletAccessObjects(): readonly PlainObject[] {
  const { group, plural } = SharedFilesystem;
  const access = {
    name: "cluster-os:kubelets",
    labels: MANAGED_BY,
    subject: { kind: "Group", name: "system:nodes" },
  } as const;
  return [
    ...grant({
      ...access,
      rules: [
        { apiGroups: [group], resources: [plural], resourceNames: [SHARED_FILESYSTEM_NAME], verbs: ["get"] },
      ],
    }),
    ...grant({
      ...access,
      namespace: NAMESPACE,
      rules: [
        {
          apiGroups: [""],
          resources: ["configmaps"],
          resourceNames: [NETBOOT_DIGESTS_CONFIG_MAP],
          verbs: ["get"],
        },
      ],
    }),
  ];
}
