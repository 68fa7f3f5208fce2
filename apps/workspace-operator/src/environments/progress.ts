/** How far an environment's current spec has come. */
import { hasMountedEnvironment, MAX_ENVIRONMENTS, type SoftwareEnvironmentCondition } from "@cluster-os/api";
import { MAX_ATTEMPTS, nextAttempt, reportOf } from "./builds.ts";
import { servingNodes, type EnvironmentNode } from "./nodes.ts";
import type { Environment, Observed } from "./observed.ts";
import type { Attempt, EnvironmentRecord, Records } from "./records.ts";
import { targetOf, retentionReason } from "./versions.ts";

export interface Progress {
  readonly stage: string;
  /** The reason of the conditions that are not met. */
  readonly reason: string;
  readonly message: string;
  readonly met: readonly SoftwareEnvironmentCondition[];
}

const MAX_NAMED_NODES = 3;

export function progressOf(
  { object: { metadata, spec }, source }: Environment,
  records: Records,
  observed: Observed,
): Progress {
  const record = records.environments.find(({ name }) => name === metadata.name);
  if (!record) {
    const message = `A cluster has at most ${MAX_ENVIRONMENTS} environments. Remove one with \`cluster-os env remove\`.`;
    return { stage: "Failed", reason: "TooManyEnvironments", message, met: [] };
  }
  if (metadata.deletionTimestamp !== undefined) return deletionProgress(record, observed);
  if (!observed.present.includes(observed.architecture)) {
    const message = `The cluster has no ${observed.architecture} node.`;
    return { stage: "Unused", reason: "NoNodes", message, met: [] };
  }
  if (source.problem !== undefined) {
    const reason = spec.file === undefined ? "NotImported" : "InvalidFile";
    return { stage: "Failed", reason, message: source.problem, met: [] };
  }
  const id = targetOf(record, observed);
  if (id !== undefined) return distributionProgress(record, id, observed);
  const wait = nextAttempt(record, records.environments, observed);
  if (record.attempt && wait === undefined) return buildProgress(record.attempt, observed);
  const message = [record.attempt?.failure?.message, wait]
    .filter((part) => typeof part === "string")
    .join("\n");
  return { stage: "Pending", reason: "Pending", message, met: [] };
}

function deletionProgress({ name, versions }: EnvironmentRecord, observed: Observed): Progress {
  const [why] = versions.flatMap(
    ({ id, retirement }) => (retirement && retentionReason(name, id, retirement, observed)) ?? [],
  );
  return { stage: "Deleting", reason: "Deleting", message: why === undefined ? "" : `Kept ${why}.`, met: [] };
}

function buildProgress(attempt: Attempt, observed: Observed): Progress {
  const { failure, node, earlierNodes } = attempt;
  const { stage = "Pending", message = `Assigned to node ${node}.` } =
    failure ?? reportOf(attempt, observed) ?? {};
  const met = ["Pending", "Starting", "Solving"].includes(stage) ? [] : (["Resolved"] as const);
  if (!failure) return { stage, reason: "Building", message, met };
  const isFinal = failure.retryAt === undefined;
  const next = isFinal
    ? `The build failed on node ${node}. Correct the spec, or change spec.revision to try again.`
    : `Attempt ${earlierNodes.length + 1} of ${MAX_ATTEMPTS} failed on node ${node}. Another one follows.`;
  return {
    stage: isFinal ? "Failed" : "Retrying",
    reason: failure.reason,
    message: `${message}\n${next}`,
    met,
  };
}

function distributionProgress(record: EnvironmentRecord, id: string, observed: Observed): Progress {
  const nodes = servingNodes(observed.nodes);
  const having = nodes.filter(({ report }) => hasMountedEnvironment(report, id));
  const lacking = nodes.filter((node) => !having.includes(node));
  const isDefault = record.default === id;
  // A node that joins later, or loses its copy, is drained. The environment stays usable on the others.
  const isReady =
    isDefault && having.length > 0 && having.every(({ report }) => report?.defaults?.[record.name] === id);
  const failures = lacking.flatMap((node) => failureOn(node, id) ?? []).slice(0, MAX_NAMED_NODES);
  const lines = [`Version ${id} is mounted on ${having.length} of ${nodes.length} ready nodes.`, ...failures];
  if (failures.length > 0 && !isDefault)
    lines.push("To continue without a node, set spec.unschedulable in its ClusterNode.");
  const met: SoftwareEnvironmentCondition[] = ["Resolved", "Built"];
  if (having.length > 0 && lacking.length === 0) met.push("Distributed");
  if (isReady) met.push("Ready");
  const reason = failures.length > 0 ? "MountFailed" : "Distributing";
  return { stage: isReady ? "Ready" : "Distributing", reason, message: lines.join("\n"), met };
}

function failureOn({ name, report }: EnvironmentNode, id: string): string | undefined {
  const image = report?.images.find((one) => one.id === id);
  const why = image?.state === "Failed" ? (image.message ?? "cannot mount the image") : report?.message;
  return why === undefined ? undefined : `Node ${name}: ${why}`;
}
