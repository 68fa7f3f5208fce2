/** One step for all environments of one architecture: the next records, and the desired state that follows from them. */
import {
  environmentVariantOf,
  findCondition,
  MAX_ENVIRONMENT_VERSIONS,
  MAX_ENVIRONMENTS,
  type Architecture,
  type EnvironmentsDesired,
} from "@cluster-os/api";
import { followBuild, nextAttempt, reportOf } from "./builds.ts";
import { liveEnvironment, type Environment, type Observed } from "./observed.ts";
import { defaultVersionOf, isOffered, type EnvironmentRecord, type Records } from "./records.ts";
import { moveDefault, retireVersions } from "./versions.ts";

export function planRecords(previous: Records, observed: Observed): Records {
  const added = observed.environments
    .filter(({ object }) => !previous.environments.some(({ name }) => name === object.metadata.name))
    .map((environment) => firstRecord(environment, previous, observed.architecture))
    .toSorted((a, b) => b.versions.length - a.versions.length);
  const known = [...previous.environments, ...added].slice(0, MAX_ENVIRONMENTS);
  const moved = withStoredDigests(known, observed).map((one) =>
    moveDefault(followBuild(one, observed), observed),
  );
  const defaults = new Set(
    moved.filter(({ name }) => liveEnvironment(observed, name)).map((one) => one.default),
  );
  const environments = moved
    .map((record) => retireVersions(record, defaults, observed))
    .filter(
      ({ name, versions }) =>
        versions.length > 0 || observed.environments.some(({ object }) => object.metadata.name === name),
    );
  for (const [index, record] of environments.entries()) {
    const attempt = nextAttempt(record, environments, observed);
    if (typeof attempt === "object") environments[index] = { ...record, attempt };
  }
  const imported = environments.map(({ name }) => liveEnvironment(observed, name)?.source.input?.image?.id);
  const needed = new Set([...idsOf(environments), ...imported]);
  const at = new Date(observed.now).toISOString();
  const removed = [...previous.removed, ...idsOf(known).map((id) => ({ id, at }))].filter(
    ({ id }) => !needed.has(id),
  );
  return { version: 1, environments, removed: removed.slice(-MAX_ENVIRONMENT_VERSIONS) };
}

function idsOf(records: readonly EnvironmentRecord[]): string[] {
  return [...new Set(records.flatMap(({ versions }) => versions.map(({ id }) => id)))];
}

/** Empty for a new environment. If the ConfigMap was deleted, the status still has the versions. */
function firstRecord(
  { object, source }: Environment,
  { removed }: Records,
  architecture: Architecture,
): EnvironmentRecord {
  const { metadata, status } = object;
  const { id, solution, stage, versions = [] } = environmentVariantOf(status, architecture) ?? {};
  const ready = findCondition(status?.conditions, "Ready");
  const isReady = status?.architectures ? stage === "Ready" : ready?.status === "True";
  const sourceKey = isReady && ready?.observedGeneration === metadata.generation ? source.key : undefined;
  return {
    name: metadata.name,
    built: sourceKey !== undefined && id !== undefined ? { sourceKey, id, solution } : undefined,
    default: id,
    versions: versions
      .filter((version) => !removed.some((one) => one.id === version.id))
      .map(({ state, message: _, ...image }) => ({ ...image, isPublished: state !== "New" })),
  };
}

/** An image that was lost and built again can have another digest. That concerns every environment that shares it. */
function withStoredDigests(records: readonly EnvironmentRecord[], observed: Observed): EnvironmentRecord[] {
  const stored = records.flatMap(({ attempt }) => (attempt && reportOf(attempt, observed)?.image) ?? []);
  return records.map((record) => ({
    ...record,
    versions: record.versions.map((version) => ({
      ...version,
      ...stored.find(({ id }) => id === version.id),
    })),
  }));
}

export function offersKernel(record: EnvironmentRecord, { environments }: Observed): boolean {
  const spec = environments.find(({ object }) => object.metadata.name === record.name)?.object.spec;
  return spec?.kernel !== false && defaultVersionOf(record)?.hasKernel === true;
}

export function desiredOf({ environments, removed }: Records, observed: Observed): EnvironmentsDesired {
  const versions = [
    ...environments.flatMap((record) => defaultVersionOf(record) ?? []),
    ...environments.flatMap((record) => record.versions),
  ];
  return {
    version: 1,
    environments: environments
      .map((record) => ({
        name: record.name,
        ...(record.default !== undefined && { default: record.default }),
        versions: record.versions.filter(isOffered).map(({ id }) => id),
        kernel: offersKernel(record, observed),
        ...(!liveEnvironment(observed, record.name) && { deleting: true }),
      }))
      .filter((one) => one.versions.length > 0),
    images: [
      ...new Map(versions.map(({ id, digest, sizeBytes }) => [id, { id, digest, sizeBytes }])).values(),
    ],
    builds: environments.flatMap(({ name, attempt }) => {
      const input = liveEnvironment(observed, name)?.source.input;
      if (!attempt || attempt.failure || !input) return [];
      const { id, node, versionId } = attempt;
      const assigned = versionId !== undefined &&
        input.request && { request: { ...input.request, id: versionId } };
      return { id, name, node, ...input, ...assigned, settings: observed.settings.build };
    }),
    remove: removed,
  };
}
