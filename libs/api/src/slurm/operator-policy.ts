import { SLURM_CLUSTER_NAME, SlurmCluster } from "./slurm-cluster.ts";
import { SLURM_TOKEN_API_VERSION, SlurmToken } from "./slurm-token.ts";
import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import { SLURM_OPERATOR_NAME, SLURM_OPERATOR_USER, slurmKeysName, slurmLeaseName } from "./names.ts";
import {
  SERVICE_LABEL,
  SLURM_REST_PORT,
  SLURM_REST_SERVICE,
  SLURM_TOKEN_ENTRIES,
  SLURM_TOKEN_SECRET_TYPE,
} from "./rest.ts";

const LEASES = [SLURM_OPERATOR_NAME, slurmLeaseName(SLURM_CLUSTER_NAME)];

const isIn = (resource: string, condition: string): string =>
  `request.resource.resource != "${resource}" || (${condition})`;
const isEmpty = (field: string): string => `object.?spec.?${field}.orValue([]).size() == 0`;

/** Allows only the `own` labels or annotations, plus any that the object already has. */
function hasOnlyOwnKeys(section: "labels" | "annotations", own: readonly string[]): string {
  const known = `(oldObject == null ? {} : oldObject.metadata.?${section}.orValue({}))`;
  return `object.metadata.?${section}.orValue({}).all(mark, mark in ${JSON.stringify(own)} || mark in ${known})`;
}

const IS_KEYS = `request.namespace == "${NAMESPACE}" && request.name == "${slurmKeysName(SLURM_CLUSTER_NAME)}" && object.type == "Opaque"`;
/**
 * A Secret's type is immutable, so the operator can neither create nor take over an unrelated Secret under a
 * token's name. The allowed entries, labels and annotations have no meaning to other components.
 */
const IS_TOKEN = `object.type == "${SLURM_TOKEN_SECRET_TYPE}" && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.apiVersion == "${SLURM_TOKEN_API_VERSION}" && owner.kind == "${SlurmToken.kind}" && owner.name == request.name) && object.?data.orValue({}).all(entry, entry in ${JSON.stringify(SLURM_TOKEN_ENTRIES)}) && ${hasOnlyOwnKeys("labels", Object.keys(MANAGED_BY))} && ${hasOnlyOwnKeys("annotations", [])}`;
const IS_REST_SLICE = `object.metadata.?labels.orValue({}).exists(label, label == "${SERVICE_LABEL}") && object.metadata.labels["${SERVICE_LABEL}"] == "${SLURM_REST_SERVICE}" && object.?ports.orValue([]).all(port, port.?port.orValue(0) == ${SLURM_REST_PORT})`;

/**
 * Limits slurm-operator to its own objects, because RBAC cannot restrict `create` by name. It may write the
 * Secret with SLURM's keys, but not with a type that Kubernetes would fill with a service account token, and
 * SLURM token Secrets in any namespace. It reads only the keys. The SlurmCluster that it creates may not list
 * users or extra configuration, which could name programs that run as root.
 */
export function slurmOperatorPolicyObjects(): readonly PlainObject[] {
  return admissionPolicy({
    name: "cluster-os-slurm-operator",
    matchCondition: `request.userInfo.username == "${SLURM_OPERATOR_USER}"`,
    rules: [
      { apiGroups: ["coordination.k8s.io"], resources: ["leases"], operations: ["CREATE"] },
      { apiGroups: [""], resources: ["secrets"], operations: ["CREATE", "UPDATE"] },
      { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], operations: ["CREATE", "UPDATE"] },
      { apiGroups: [SlurmCluster.group], resources: [SlurmCluster.plural], operations: ["CREATE"] },
    ],
    validations: [
      {
        expression: isIn(
          "leases",
          `request.namespace == "${NAMESPACE}" && request.name in ${JSON.stringify(LEASES)}`,
        ),
        message: "slurm-operator may create only its own Lease and the controller's",
      },
      {
        expression: isIn("secrets", `${IS_KEYS} || ${IS_TOKEN}`),
        message: "slurm-operator may write only the Secrets of SLURM's keys and of SlurmTokens",
      },
      {
        expression: isIn("endpointslices", IS_REST_SLICE),
        message: "slurm-operator may write only the EndpointSlice of its own Service",
      },
      {
        expression: isIn(SlurmCluster.plural, `${isEmpty("users")} && ${isEmpty("extraConfiguration")}`),
        message: "slurm-operator may create only the default SlurmCluster",
      },
    ],
  });
}
