/** Decides the default ResourceQuota and LimitRange of a user's namespace. */
import { isDeepStrictEqual } from "node:util";
import {
  MANAGED_BY,
  USER_LIMITS_ANNOTATION,
  USER_LIMITS_NAME,
  type SlurmClusterStatus,
} from "@cluster-os/api";
import type { AnyObject, KubeObject } from "@cluster-os/kube";
import { bytesOf } from "../volumes/quantity.ts";

/** Annotation of the quota: the amounts that the operator wrote last. Any others are an administrator's. */
const WRITTEN = "cluster-os.dev/default-quota";
const PODS_PER_NODE = 100;

const LIMIT_RANGE = {
  limits: [
    {
      type: "Container",
      default: { memory: "512Mi" },
      // A quota on CPUs rejects containers that request none.
      defaultRequest: { cpu: "10m", memory: "512Mi" },
      maxLimitRequestRatio: { memory: "1" },
    },
  ],
};

type Amounts = Readonly<Record<string, string>>;

export interface NodeSize {
  readonly cpu: number;
  readonly memory: string;
}

export interface LimitsObserved {
  readonly sharing: SlurmClusterStatus["sharing"];
  readonly nodes: readonly NodeSize[];
  readonly namespace: KubeObject;
  /** All ResourceQuotas and LimitRanges in the namespace. */
  readonly objects: readonly AnyObject[];
}

export type LimitsStep =
  | { readonly kind: "create" | "replace" | "delete"; readonly object: AnyObject }
  | { readonly kind: "annotate"; readonly value: string | null };

/** The largest node, but at least a quarter and at most two thirds of the cluster. */
function shareOf(amounts: readonly number[]): number {
  const total = amounts.reduce((sum, amount) => sum + amount, 0);
  return Math.ceil(Math.max(total / 4, Math.min(Math.max(...amounts), (total * 2) / 3)));
}

export function defaultQuota(nodes: readonly NodeSize[]): Amounts {
  return {
    pods: String(shareOf(nodes.map(() => PODS_PER_NODE))),
    "requests.cpu": String(shareOf(nodes.map(({ cpu }) => cpu))),
    "requests.memory": `${shareOf(nodes.map(({ memory }) => (bytesOf(memory) ?? 0) / 2 ** 20))}Mi`,
  };
}

/** Returns steps to run in order. An administrator's own objects, edits and deletions stay. */
export function planLimits({ sharing, nodes, namespace, objects }: LimitsObserved): readonly LimitsStep[] {
  const { name, annotations, deletionTimestamp } = namespace.metadata;
  if (sharing === undefined || nodes.length === 0 || deletionTimestamp !== undefined) return [];
  const hadDefaults = annotations?.[USER_LIMITS_ANNOTATION] !== undefined;
  const unedited = objects.filter(isUnedited);
  if (sharing === "Fixed") {
    // An edited quota still needs the LimitRange's default requests.
    if (objects.some((object) => isDefault(object) && !isUnedited(object))) return [];
    const deletions = unedited.map((object): LimitsStep => ({ kind: "delete", object }));
    return hadDefaults ? [...deletions, { kind: "annotate", value: null }] : deletions;
  }
  const hard = defaultQuota(nodes);
  if (hadDefaults) {
    return unedited
      .filter(
        ({ kind, metadata }) =>
          kind === "ResourceQuota" && metadata.annotations?.[WRITTEN] !== describe(hard),
      )
      .map((quota) => ({ kind: "replace", object: withAmounts(quota, hard) }));
  }
  if (!objects.every(isDefault)) return [];
  const common = {
    apiVersion: "v1",
    metadata: { name: USER_LIMITS_NAME, namespace: name, labels: MANAGED_BY },
  };
  return [
    { kind: "create", object: { ...common, kind: "LimitRange", spec: LIMIT_RANGE } },
    { kind: "create", object: withAmounts({ ...common, kind: "ResourceQuota" }, hard) },
    { kind: "annotate", value: "created" },
  ];
}

function withAmounts(quota: AnyObject, hard: Amounts): AnyObject {
  const annotations = { ...quota.metadata.annotations, [WRITTEN]: describe(hard) };
  return { ...quota, metadata: { ...quota.metadata, annotations }, spec: { hard } };
}

function isDefault({ metadata }: AnyObject): boolean {
  return metadata.name === USER_LIMITS_NAME;
}

function isUnedited(object: AnyObject): boolean {
  if (!isDefault(object)) return false;
  if (object.kind === "LimitRange") return isDeepStrictEqual(object["spec"], LIMIT_RANGE);
  const { hard = {}, ...scopes } = (object["spec"] ?? {}) as { readonly hard?: Amounts };
  return Object.keys(scopes).length === 0 && object.metadata.annotations?.[WRITTEN] === describe(hard);
}

/** Uses plain numbers, because the API server rewrites 2048Mi as 2Gi. Fractions of a CPU stay as they are. */
function describe(hard: Amounts): string {
  return Object.entries(hard)
    .map(([name, amount]) => `${name}=${amount.endsWith("m") ? amount : (bytesOf(amount) ?? amount)}`)
    .sort()
    .join();
}
