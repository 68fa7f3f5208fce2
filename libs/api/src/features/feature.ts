import type { AccessRule, PlainObject } from "../objects/kubernetes-object.ts";
import type { ResourceDefinition } from "../resources/resource-definition.ts";

/** An object from a list call. The list holds whole objects: a feature narrows this type by `kind` to read spec and status. */
export interface ListedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly generation?: number;
    readonly managedFields?: readonly { readonly manager?: string; readonly fieldsV1?: unknown }[];
  };
}

/** RBAC rules of one node's agent. */
export interface AgentRules {
  readonly cluster: readonly AccessRule[];
  /** Rules in the namespace cluster-os. */
  readonly namespaced: readonly AccessRule[];
}

/** What a feature adds to the cluster's API. */
export interface Feature {
  readonly name: string;
  /** Its custom resources. They are installed in every cluster, with or without the feature's package. */
  readonly definitions: readonly ResourceDefinition[];
  /** What the agent of a node may do for this feature. The servers get the same verbs, because they grant them. */
  agentRules(nodeName: string): AgentRules;
  /** Admission policies and their bindings. The Helm chart installs them. */
  readonly policies: readonly PlainObject[];
  /**
   * Called for each object of a kind in `definitions`. Returns a short description, such as "the user ada", if the object
   * makes the cluster "in use", which protects it from the automatic merge. If in doubt, an object counts as use.
   */
  useOf(object: ListedObject): string | undefined;
}
