import { NAMESPACE } from "../objects/names.ts";

/** Of the ClusterConfiguration. clusternode-operator writes it, and an admission policy of the chart warns with its message. */
export const POLICIES_ENFORCED_CONDITION = "NetworkPoliciesEnforced";

/** A ConfigMap with the CIDRs `mesh`, `pods` and `services`. The leading server writes it. */
export const ADDRESS_PLAN_CONFIG_MAP = { namespace: NAMESPACE, name: "address-plan" } as const;
