import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { NAMESPACE } from "../objects/names.ts";
import { LAST_UID } from "../users/fields.ts";
import { USER_PASSWORDS_SECRET } from "../users/secrets.ts";
import { PASSWORD_LINKS_SECRET, SETUP_CODE_SECRET } from "./accounts.ts";
import { FRONT_DOOR_CA_SECRET, FRONT_DOOR_SECRET } from "./front-door.ts";
import {
  JUPYTERHUB_HUB_USER,
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_NAMESPACE_LABEL,
  JUPYTERHUB_OPERATOR_NAME,
  JUPYTERHUB_OPERATOR_USER,
  JUPYTERHUB_USERS_LABEL,
} from "./names.ts";

const TREE = "/usr/lib/cluster-os/jupyter";
const HOST_PATHS = ["/home", "/shared", "/nas", "/opt/cluster-os", TREE];

const UID = "object.spec.?securityContext.?runAsUser.orValue(0)";
const GROUP_FILE = 'object.metadata.?annotations[?"cluster-os.dev/group"].orValue("")';
const GROUP_FILE_START = "root:x:0:\nnogroup:x:65534:\n";
const OWN_GIDS = `([${UID}] + object.spec.?securityContext.?supplementalGroups.orValue([]))`;
const everyContainer = (...conditions: readonly string[]): string =>
  `object.spec.containers.all(c, ${conditions.join(" && ")})`;
const absent = (subject: string, ...fields: readonly string[]): string =>
  fields.map((field) => `!${subject}.?${field}.hasValue()`).join(" && ");

/** Limits the pods that the hub creates. It may not update pods. A namespace that a user created is not affected. */
export function notebookPolicies(): readonly PlainObject[] {
  const podsOfTheHub = {
    matchCondition: `request.userInfo.username == "${JUPYTERHUB_HUB_USER}"`,
    namespaceLabel: JUPYTERHUB_NAMESPACE_LABEL,
    rules: [{ apiGroups: [""], resources: ["pods"], operations: ["CREATE"] }],
  } as const;
  return [
    ...admissionPolicy({ ...podsOfTheHub, name: "cluster-os-notebook-pods", validations: POD_VALIDATIONS }),
    ...admissionPolicy({
      ...podsOfTheHub,
      name: "cluster-os-notebook-users",
      params: { kind: "ConfigMap", namespace: NAMESPACE, label: JUPYTERHUB_USERS_LABEL },
      validations: [
        {
          expression: `string(${UID}) in params.?data.?uids.orValue("").split(" ")`,
          message: "a notebook pod must run with the UID of an enabled ClusterUser",
        },
        {
          expression: `object.spec.?securityContext.?supplementalGroups.orValue([]).all(gid, string(gid) in params.?data[?("groups." + string(${UID}))].orValue("").split(" "))`,
          message: "a notebook pod may have only the groups that its user is a member of",
        },
      ],
    }),
  ];
}

const POD_VALIDATIONS = [
  {
    expression: [
      `${UID} >= 1000 && ${UID} <= ${LAST_UID}`,
      `object.spec.securityContext.?runAsGroup.orValue(0) == ${UID}`,
      absent("object.spec.securityContext", "fsGroup"),
      everyContainer(
        `c.?securityContext.?runAsUser.orValue(${UID}) == ${UID}`,
        `c.?securityContext.?runAsGroup.orValue(${UID}) == ${UID}`,
      ),
    ].join(" && "),
    message: "a notebook pod must run with one user's UID and GID, and no fsGroup",
  },
  {
    expression: everyContainer(
      "!c.?securityContext.?allowPrivilegeEscalation.orValue(true)",
      "!c.securityContext.?privileged.orValue(false)",
      '"ALL" in c.securityContext.?capabilities.?drop.orValue([])',
      absent("c.securityContext.capabilities", "add"),
    ),
    message: "a notebook pod must drop all capabilities and forbid privilege escalation",
  },
  {
    expression: [
      'object.spec.?securityContext.?seccompProfile.?type.orValue("") == "RuntimeDefault"',
      absent("object.spec.securityContext", "appArmorProfile", "seLinuxOptions", "sysctls"),
      everyContainer(
        absent("c.?securityContext", "seccompProfile", "appArmorProfile", "seLinuxOptions", "procMount"),
      ),
      '!object.metadata.?annotations.orValue({}).exists(name, name.startsWith("container.apparmor."))',
    ].join(" && "),
    message: "a notebook pod must keep the runtime's default confinement",
  },
  {
    expression: [
      ...["hostNetwork", "hostPID", "hostIPC"].map((field) => `!object.spec.?${field}.orValue(false)`),
      absent("object.spec", "initContainers", "nodeName", "resourceClaims"),
      '!object.spec.?priorityClassName.orValue("").startsWith("system-")',
      everyContainer("c.?ports.orValue([]).all(port, port.?hostPort.orValue(0) == 0)"),
    ].join(" && "),
    message:
      "a notebook pod must not use the host's namespaces or ports, init containers, a node name, resource claims or a system priority",
  },
  {
    // The kubelet would send their requests from the host.
    expression: everyContainer(
      absent("c", "livenessProbe", "readinessProbe", "startupProbe"),
      absent("c.?lifecycle", "postStart", "preStop"),
    ),
    message: "a notebook pod must not have probes or lifecycle hooks",
  },
  {
    expression: [
      "!object.spec.?automountServiceAccountToken.orValue(true)",
      everyContainer(
        absent("c", "envFrom"),
        `c.?env.orValue([]).all(variable, ${absent("variable.?valueFrom", "secretKeyRef", "configMapKeyRef")})`,
      ),
    ].join(" && "),
    message: "a notebook pod must not get a service account token, Secrets or ConfigMaps",
  },
  {
    expression: `object.spec.?volumes.orValue([]).all(v, has(v.emptyDir) || has(v.downwardAPI) || v.?hostPath.?path.orValue("") in ${JSON.stringify(HOST_PATHS)})`,
    message: `a notebook pod may mount only emptyDir, downwardAPI and the host paths ${HOST_PATHS.join(", ")}`,
  },
  {
    // runc would clear the flag nodev of the image's mount.
    expression: everyContainer("!c.?securityContext.?readOnlyRootFilesystem.orValue(false)"),
    message: "a notebook pod must not have a read-only root",
  },
  {
    // The wrapper /opt/containerd/bin/runc recognizes a notebook by this mount, and allows it only the file's groups.
    expression: [
      everyContainer(
        'c.?volumeMounts.orValue([]).exists(m, m.name == "account" && m.mountPath == "/etc/group" && m.?subPath.orValue("") == "group")',
      ),
      `object.spec.?volumes.orValue([]).exists(v, v.name == "account" && v.?downwardAPI.?items.orValue([]).map(item, item.path + " " + item.?fieldRef.?fieldPath.orValue("")) == ${JSON.stringify(["passwd", "group"].map((file) => `${file} metadata.annotations['cluster-os.dev/${file}']`))})`,
      `${GROUP_FILE}.startsWith(${JSON.stringify(GROUP_FILE_START)})`,
      `${GROUP_FILE}.substring(${GROUP_FILE_START.length}).split("\\n").all(line, line == "" || (line.matches("^[^:]+:x:[0-9]+:[^:]*$") && line.split(":")[2] in ${OWN_GIDS}.map(gid, string(gid))))`,
    ].join(" && "),
    message: "a notebook pod must mount the hub's /etc/group, with only the pod's own groups",
  },
];

const OPERATOR_SECRETS = [
  USER_PASSWORDS_SECRET,
  PASSWORD_LINKS_SECRET,
  SETUP_CODE_SECRET,
  FRONT_DOOR_CA_SECRET,
  FRONT_DOOR_SECRET,
];

/** Limits jupyterhub-operator to its own objects, because RBAC cannot restrict `create` by name. */
export function jupyterHubOperatorPolicy(): readonly PlainObject[] {
  const isInOwnNamespace = `request.namespace == "${JUPYTERHUB_NAMESPACE}"`;
  const forResource = (resource: string, condition: string): string =>
    `request.resource.resource != "${resource}" || (${condition})`;
  return admissionPolicy({
    name: "cluster-os-jupyterhub-operator",
    matchCondition: `request.userInfo.username == "${JUPYTERHUB_OPERATOR_USER}"`,
    rules: [
      { apiGroups: [""], resources: ["namespaces", "secrets"], operations: ["CREATE"] },
      { apiGroups: ["coordination.k8s.io"], resources: ["leases"], operations: ["CREATE"] },
      { apiGroups: ["rbac.authorization.k8s.io"], resources: ["rolebindings"], operations: ["CREATE"] },
    ],
    validations: [
      {
        expression: forResource("namespaces", `request.name == "${JUPYTERHUB_NAMESPACE}"`),
        message: `jupyterhub-operator creates only the namespace ${JUPYTERHUB_NAMESPACE}`,
      },
      {
        expression: forResource("rolebindings", isInOwnNamespace),
        message: `jupyterhub-operator binds roles only in the namespace ${JUPYTERHUB_NAMESPACE}`,
      },
      {
        expression: forResource("leases", `request.name == "${JUPYTERHUB_OPERATOR_NAME}"`),
        message: "jupyterhub-operator creates only its own Lease",
      },
      {
        expression: forResource(
          "secrets",
          `${isInOwnNamespace} || (request.name in ${JSON.stringify(OPERATOR_SECRETS)} && object.type in ["Opaque", "kubernetes.io/tls"])`,
        ),
        message: "jupyterhub-operator creates only the Secrets of passwords and certificates",
      },
    ],
  });
}
