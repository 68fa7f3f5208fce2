import type { ClusterNodeSpec } from "@cluster-os/api";
import type { Node, Taint } from "@cluster-os/kube";

/** The Node annotation that records what the operator has applied, so that it removes only its own changes. */
export const APPLIED_ANNOTATION = "cluster-os.dev/applied";

const ROLE_PREFIX = "node-role.kubernetes.io/";
/** Servers have kubeadm's `control-plane` label, which bootstrap removes with the role. Each label has only one writer. */
const ROLES_LABELED_ELSEWHERE = ["server"];

/** The desired labels, taints and cordon of a Kubernetes Node. */
export interface DesiredNode {
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly isCordoned: boolean;
}

/** A JSON merge patch (RFC 7386) for a Kubernetes Node. The API rejects it if the Node has changed since it was read. */
export interface NodePatch {
  readonly metadata: {
    readonly resourceVersion?: string;
    readonly labels?: Readonly<Record<string, string | null>>;
    readonly annotations: Readonly<Record<string, string | null>>;
  };
  readonly spec?: {
    readonly unschedulable?: true | null;
    readonly taints?: readonly Taint[] | null;
  };
}

/** What the operator owns on a Node: label names, taints as `key:effect`, and whether it set the cordon. */
interface Applied {
  readonly labels: readonly string[];
  readonly taints: readonly string[];
  readonly cordon: boolean;
}

/** Derives the desired state of the Kubernetes Node from a ClusterNode's spec and current roles. */
export function desiredNode(spec: ClusterNodeSpec | undefined, roles: readonly string[]): DesiredNode {
  const roleLabels = roles
    .filter((role) => !ROLES_LABELED_ELSEWHERE.includes(role))
    .map((role): [string, string] => [`${ROLE_PREFIX}${role}`, ""]);
  return {
    labels: { ...spec?.labels, ...Object.fromEntries(roleLabels) },
    taints: (spec?.taints ?? []).map(({ key, value, effect }) => ({
      key,
      ...(value !== undefined && value !== "" && { value }),
      effect,
    })),
    isCordoned: spec?.unschedulable ?? false,
  };
}

/**
 * Returns the patch that brings a Kubernetes Node to the desired state, or undefined if none is needed. It preserves labels,
 * taints and a cordon that others have set. The operator does not take ownership of a value that already matches, so it does
 * not remove that value later.
 */
export function planNodePatch(desired: DesiredNode, node: Node): NodePatch | undefined {
  const applied = appliedOf(node);
  const labels = planLabels(desired.labels, node.metadata.labels ?? {}, applied.labels);
  const taints = planTaints(desired.taints, node.spec?.taints ?? [], applied.taints);
  const cordon = planCordon(desired.isCordoned, node.spec?.unschedulable ?? false, applied.cordon);
  const annotation = annotationOf({ labels: labels.own, taints: taints.own, cordon: cordon.isOwn });
  const isAnnotated = annotation === (node.metadata.annotations?.[APPLIED_ANNOTATION] ?? null);
  const spec = {
    ...(cordon.change !== undefined && { unschedulable: cordon.change }),
    ...(taints.change !== undefined && { taints: taints.change }),
  };
  const hasSpec = Object.keys(spec).length > 0;
  if (isAnnotated && labels.change === undefined && !hasSpec) return undefined;
  const { resourceVersion } = node.metadata;
  return {
    metadata: {
      ...(resourceVersion !== undefined && { resourceVersion }),
      ...(labels.change && { labels: labels.change }),
      annotations: isAnnotated ? {} : { [APPLIED_ANNOTATION]: annotation },
    },
    ...(hasSpec && { spec }),
  };
}

/** The change of the labels or taints, if any, and the names that the operator owns afterwards. */
interface FieldPatch<Change> {
  readonly change: Change | undefined;
  readonly own: readonly string[];
}

function planLabels(
  desired: DesiredNode["labels"],
  present: Readonly<Record<string, string>>,
  own: readonly string[],
): FieldPatch<Record<string, string | null>> {
  const set = Object.entries(desired).filter(([name, value]) => present[name] !== value);
  const removed = own.filter((name) => !(name in desired) && name in present);
  const change = Object.fromEntries([
    ...set,
    ...removed.map((name): [string, string | null] => [name, null]),
  ]);
  return {
    change: Object.keys(change).length > 0 ? change : undefined,
    own: ownAfter(
      Object.keys(desired),
      own,
      set.map(([name]) => name),
    ),
  };
}

function planTaints(
  desired: readonly Taint[],
  present: readonly Taint[],
  own: readonly string[],
): FieldPatch<readonly Taint[] | null> {
  const desiredNames = desired.map(nameOfTaint);
  const changed = desired.filter(
    (taint) =>
      !present.some(
        (other) => nameOfTaint(other) === nameOfTaint(taint) && valueOf(other) === valueOf(taint),
      ),
  );
  const changedNames = changed.map(nameOfTaint);
  const kept = present.filter((taint) => {
    const name = nameOfTaint(taint);
    return !changedNames.includes(name) && (!own.includes(name) || desiredNames.includes(name));
  });
  const isChanged = changed.length > 0 || kept.length < present.length;
  const after = [...kept, ...changed];
  return {
    change: isChanged ? (after.length > 0 ? after : null) : undefined,
    own: ownAfter(desiredNames, own, changedNames),
  };
}

function planCordon(
  isDesired: boolean,
  isCordoned: boolean,
  isOwn: boolean,
): { readonly change: true | null | undefined; readonly isOwn: boolean } {
  if (isDesired) return { change: isCordoned ? undefined : true, isOwn: isOwn || !isCordoned };
  return { change: isOwn && isCordoned ? null : undefined, isOwn: false };
}

/** Returns the names that the operator owns after the patch: the desired ones that it already owned or had to write. */
function ownAfter(
  desiredNames: readonly string[],
  own: readonly string[],
  changed: readonly string[],
): readonly string[] {
  return desiredNames.filter((name) => own.includes(name) || changed.includes(name)).sort();
}

function nameOfTaint({ key, effect }: Taint): string {
  return `${key}:${effect}`;
}

function valueOf({ value }: Taint): string {
  return value ?? "";
}

function annotationOf({ labels, taints, cordon }: Applied): string | null {
  if (labels.length === 0 && taints.length === 0 && !cordon) return null;
  return JSON.stringify({
    ...(cordon && { cordon }),
    ...(labels.length > 0 && { labels }),
    ...(taints.length > 0 && { taints }),
  });
}

/** Parses the annotation. If it is malformed, the operator owns nothing. */
function appliedOf(node: Node): Applied {
  let parsed: unknown;
  try {
    parsed = JSON.parse(node.metadata.annotations?.[APPLIED_ANNOTATION] ?? "{}");
  } catch {
    parsed = undefined;
  }
  const { labels, taints, cordon } = (parsed ?? {}) as Partial<Record<keyof Applied, unknown>>;
  return { labels: stringsOf(labels), taints: stringsOf(taints), cordon: cordon === true };
}

function stringsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((entry) => typeof entry === "string") : [];
}
