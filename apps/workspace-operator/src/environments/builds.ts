/** Assigns builds to nodes, takes their results, and decides on retries. */
import { Condition, MAX_ENVIRONMENT_VERSIONS, type EnvironmentBuildReport } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { servingNodes } from "./nodes.ts";
import { liveEnvironment, type Observed } from "./observed.ts";
import type { Attempt, EnvironmentRecord, Failure } from "./records.ts";
import { hashOf, type Source } from "./source.ts";

const RETRY_DELAYS_MS = [10_000, 30_000, 120_000];
export const MAX_ATTEMPTS = RETRY_DELAYS_MS.length + 1;
const NODE_LOST_MS = 30_000;
const START_TIMEOUT_MS = 300_000;
const BUILD_TIMEOUT_HOURS = 12;
// These two limits keep the ConfigMap below 1 MiB. The architectures share them.
const MAX_PARALLEL_BUILDS = 3;
const MAX_FAILURE_LENGTH = 4096;

export function reportOf({ id, node }: Attempt, { nodes }: Observed): EnvironmentBuildReport | undefined {
  const report = nodes.find(({ name }) => name === node)?.report?.build;
  return report?.id === id ? report : undefined;
}

/** Applies what has happened to the record's attempt. An attempt for another spec or other settings is dropped. */
export function followBuild(record: EnvironmentRecord, observed: Observed): EnvironmentRecord {
  const { attempt, ...idle } = record;
  if (!attempt || attempt.sourceKey !== liveEnvironment(observed, record.name)?.source.key) return idle;
  const report = reportOf(attempt, observed);
  if (report?.state === "Succeeded" && report.image) {
    const { image, solution } = report;
    const known = record.versions.find(({ id }) => id === image.id);
    return {
      ...idle,
      built: { sourceKey: attempt.sourceKey, id: image.id, solution },
      versions: [
        { isPublished: false, ...known, ...image },
        ...record.versions.filter((one) => one !== known),
      ],
    };
  }
  if (attempt.settingsKey !== settingsKeyOf(record.name, observed)) return idle;
  const current = { ...attempt, isAcknowledged: attempt.isAcknowledged || report !== undefined };
  return { ...idle, attempt: { ...current, failure: attempt.failure ?? failureOf(current, observed) } };
}

/** A change repeats an unfinished build. */
function settingsKeyOf(name: string, observed: Observed): string {
  const retry = liveEnvironment(observed, name)?.object.spec.retry;
  return hashOf(observed.settings.build, ...(retry === undefined ? [] : [retry]));
}

function failureOf(attempt: Attempt, observed: Observed): Failure | undefined {
  const report = reportOf(attempt, observed);
  const delayMs = RETRY_DELAYS_MS[attempt.earlierNodes.length];
  const retryAt = delayMs === undefined ? undefined : observed.now + delayMs;
  if (report?.state !== "Failed") {
    const unreported = unreportedFailureOf(attempt, observed);
    return unreported && { ...unreported, stage: report?.stage, retryAt };
  }
  const maxLength = MAX_FAILURE_LENGTH / observed.present.length;
  return {
    reason: Condition.shape.reason.safeParse(report.reason).data ?? "BuildFailed",
    message: (report.message ?? "The node gave no reason.").slice(0, maxLength).toWellFormed(),
    stage: report.stage,
    retryAt: report.transient === true ? retryAt : undefined,
  };
}

/** The failures that a node cannot report itself. */
function unreportedFailureOf(attempt: Attempt, { nodes, now, timeouts }: Observed): Failure | undefined {
  const node = nodes.find(({ name }) => name === attempt.node);
  const ageMs = now - attempt.startedAt;
  if (!node || (!node.isReady && now - node.since >= timeouts.ms(NODE_LOST_MS)))
    return { reason: "NodeLost", message: `Node ${attempt.node} was lost during the build.` };
  if (!attempt.isAcknowledged && ageMs >= timeouts.ms(START_TIMEOUT_MS)) {
    const why = node.report?.message ?? "Run `cluster-os doctor` there.";
    return { reason: "NotStarted", message: `Node ${node.name} did not start the build. ${why}` };
  }
  if (ageMs < BUILD_TIMEOUT_HOURS * 3_600_000) return undefined;
  return { reason: "TimedOut", message: `The build did not finish within ${BUILD_TIMEOUT_HOURS} hours.` };
}

/** Returns the attempt to start, why a needed one cannot start, or undefined if none is due. */
export function nextAttempt(
  { name, attempt, built }: EnvironmentRecord,
  all: readonly EnvironmentRecord[],
  observed: Observed,
): Attempt | string | undefined {
  const { now } = observed;
  const source = liveEnvironment(observed, name)?.source;
  if (source?.key === undefined || source.key === built?.sourceKey) return undefined;
  const sourceKey = source.key;
  if (attempt && now < (attempt.failure?.retryAt ?? Infinity)) return undefined;
  const earlierNodes = attempt ? [...attempt.earlierNodes, attempt.node] : [];
  const version = chooseVersionId(name, source, observed);
  if (typeof version === "string") return version;
  const needs = { sources: source.needsSources === true, id: version.versionId !== undefined };
  const choice = chooseNode(earlierNodes, needs, all, observed);
  if (typeof choice === "string") return choice;
  const settingsKey = settingsKeyOf(name, observed);
  const id = hashOf(name, sourceKey, settingsKey, now);
  return {
    id,
    sourceKey,
    settingsKey,
    ...version,
    node: choice.name,
    earlierNodes,
    startedAt: now,
    isAcknowledged: false,
  };
}

/** Gives all architectures one ID, and therefore one prefix. Without an ID, the builder uses the hash of the lock. */
function chooseVersionId(
  name: string,
  { key, sharedId }: Source,
  { foreign, present }: Observed,
): Pick<Attempt, "versionId"> | string {
  if (sharedId === undefined) return {};
  for (const { built, attempt } of foreign.filter((record) => record.name === name)) {
    if (built && built.sourceKey === key) return { versionId: built.id };
    if (attempt && attempt.sourceKey === key && !attempt.failure)
      return attempt.versionId === undefined
        ? `Waiting for the build on node ${attempt.node}, which determines the version's ID.`
        : { versionId: attempt.versionId };
  }
  return present.length > 1 ? { versionId: sharedId } : {};
}

/** Prefers nodes that have not failed this build, and then the most memory, which solving needs. */
function chooseNode(
  earlierNodes: readonly string[],
  needs: { readonly sources: boolean; readonly id: boolean },
  all: readonly EnvironmentRecord[],
  { nodes, present }: Observed,
): { readonly name: string } | string {
  const busy = all.flatMap(({ attempt }) => (attempt && !attempt.failure ? [attempt.node] : []));
  if (all.flatMap(({ versions }) => versions).length + busy.length >= MAX_ENVIRONMENT_VERSIONS)
    return `The cluster keeps at most ${MAX_ENVIRONMENT_VERSIONS} versions. Remove an environment, or lower spec.environments.keepUnusedFor in the ClusterConfiguration.`;
  if (nodes.every(({ report }) => report === undefined))
    return "No node can build environments. Install the package cluster-os-environments on every node.";
  const able = servingNodes(nodes).filter(({ hasStorage }) => hasStorage);
  if (able.length === 0)
    return "Waiting for a ready node that has mounted the shared file system. See `cluster-os status`.";
  const upgraded = able.filter(({ acceptsId }) => !needs.id || acceptsId === true);
  if (upgraded.length === 0) return "No ready node supports several architectures yet. Finish the upgrade.";
  const suitable = upgraded.filter(({ report }) => !needs.sources || report?.buildsSources === true);
  if (suitable.length === 0)
    return "No ready node supports source packages, local packages or constraints yet. Finish the upgrade.";
  const [node] = suitable
    .filter(({ name }) => !busy.includes(name))
    .toSorted(
      (a, b) =>
        earlierNodes.lastIndexOf(a.name) - earlierNodes.lastIndexOf(b.name) ||
        b.memoryBytes - a.memoryBytes ||
        compareText(a.name, b.name),
    );
  return node && busy.length < MAX_PARALLEL_BUILDS / present.length
    ? node
    : "Waiting for another environment's build to finish.";
}
