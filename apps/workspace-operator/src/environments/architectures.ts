/** Runs the decisions once for each architecture. Each has its own records, builds, defaults and desired state. */
import {
  ARCHITECTURES,
  DEFAULT_ARCHITECTURE,
  environmentVariantOf,
  type Architecture,
  type EnvironmentsDesired,
} from "@cluster-os/api";
import type { Observed, ObservedCluster } from "./observed.ts";
import { desiredOf, planRecords } from "./plan.ts";
import { NO_RECORDS, type Records } from "./records.ts";

export type StoredRecords = ReadonlyMap<Architecture, Records>;

export interface ArchitecturePlan {
  readonly records: Records;
  readonly observed: Observed;
}

/** The first plan is always for amd64, because older releases expect its keys in the ConfigMap. */
export function planArchitectures(stored: StoredRecords, cluster: ObservedCluster): ArchitecturePlan[] {
  const present = presentArchitectures(cluster);
  const architectures = ARCHITECTURES.filter(
    (one) =>
      one === DEFAULT_ARCHITECTURE ||
      present.includes(one) ||
      stored.has(one) ||
      cluster.objects.some(({ status }) => environmentVariantOf(status, one)),
  );
  const next = new Map(stored);
  for (const architecture of architectures) {
    const records = planRecords(
      stored.get(architecture) ?? NO_RECORDS,
      observedFor(architecture, next, cluster),
    );
    next.set(architecture, present.includes(architecture) ? records : withoutBuilds(records));
  }
  return architectures.map((architecture) => ({
    records: next.get(architecture) ?? NO_RECORDS,
    observed: observedFor(architecture, next, cluster),
  }));
}

export function hasNodes({ observed }: ArchitecturePlan): boolean {
  return observed.present.includes(observed.architecture);
}

export function desiredFor(plan: ArchitecturePlan, all: readonly ArchitecturePlan[]): EnvironmentsDesired {
  const desired = desiredOf(plan.records, plan.observed);
  const others = all.filter((one) => one !== plan);
  if (others.length === 0) return desired;
  const states = others.map(({ records, observed }) => desiredOf(records, observed));
  const foreign = {
    environments: states.flatMap(({ environments }) => environments),
    imageIds: states.flatMap(({ images }) => images.map(({ id }) => id)),
    remove: others
      .filter((one) => !hasNodes(one))
      .flatMap(({ records, observed: { architecture } }) =>
        records.removed.map((one) => ({ ...one, architecture })),
      ),
  };
  return { ...desired, foreign };
}

/** Never empty, so that the status can explain that no node has the package. */
function presentArchitectures({ nodes }: ObservedCluster): readonly Architecture[] {
  const found = ARCHITECTURES.filter((one) =>
    nodes.some(({ architecture, report }) => architecture === one && report),
  );
  return found.length > 0 ? found : [DEFAULT_ARCHITECTURE];
}

function observedFor(architecture: Architecture, records: StoredRecords, cluster: ObservedCluster): Observed {
  const { objects, sourceOf, nodes, ...shared } = cluster;
  return {
    ...shared,
    architecture,
    environments: objects.map((object) => ({ object, source: sourceOf(object, architecture) })),
    nodes: nodes.filter((node) => (node.architecture ?? DEFAULT_ARCHITECTURE) === architecture),
    present: presentArchitectures(cluster),
    foreign: [...records].flatMap(([other, { environments }]) =>
      other === architecture ? [] : environments,
    ),
  };
}

/** An architecture without nodes keeps its versions, for a node that joins again. */
function withoutBuilds(records: Records): Records {
  const environments = records.environments
    .filter(({ versions }) => versions.length > 0)
    .map(({ attempt: _, ...record }) => record);
  return { ...records, environments };
}
