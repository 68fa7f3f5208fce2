import {
  DEFAULT_ARCHITECTURE,
  environmentPrefix,
  environmentStorePath,
  findCondition,
  hasMountedEnvironment,
  setCondition,
  SOFTWARE_ENVIRONMENT_CONDITIONS,
  storageSizeText,
  type Architecture,
  type Condition,
  type EnvironmentVariant,
  type SoftwareEnvironmentObject,
  type SoftwareEnvironmentStatus,
} from "@cluster-os/api";
import { hasNodes, type ArchitecturePlan } from "./architectures.ts";
import { reportOf } from "./builds.ts";
import { servingNodes } from "./nodes.ts";
import type { Environment, Observed } from "./observed.ts";
import { offersKernel } from "./plan.ts";
import { progressOf, type Progress } from "./progress.ts";
import { defaultVersionOf, type EnvironmentRecord, type Records } from "./records.ts";
import { targetOf, retentionReason } from "./versions.ts";

/** Combines the states of the architectures. One that has failed does not hide one that works. */
export function statusOf(name: string, plans: readonly ArchitecturePlan[]): SoftwareEnvironmentStatus {
  const states = plans
    .filter((plan) => hasNodes(plan) || plan.records.environments.some((one) => one.name === name))
    .flatMap((plan) =>
      plan.observed.environments
        .filter(({ object }) => object.metadata.name === name)
        .map((environment) => ({
          architecture: plan.observed.architecture,
          isUsed: hasNodes(plan),
          status: architectureStatusOf(environment, plan.records, plan.observed),
        })),
    );
  const used = states.filter(({ isUsed }) => isUsed);
  const main = (used.find(({ status }) => status.stage !== "Failed") ?? used[0])?.status ?? {};
  if (states.every(({ architecture }) => architecture === DEFAULT_ARCHITECTURE)) return main;
  const notes = used.flatMap(({ architecture, status }) =>
    (status.notes ?? []).map((note) =>
      used.every((one) => one.status.notes?.includes(note)) ? note : `${architecture}: ${note}`,
    ),
  );
  const architectures = states.map(({ architecture, status }) => variantOf(architecture, status));
  return { ...main, notes: [...new Set(notes)], architectures };
}

function variantOf(architecture: Architecture, status: SoftwareEnvironmentStatus): EnvironmentVariant {
  const { stage = "Pending", message, id, nodes, buildNode, solution, versions } = status;
  const distributed = findCondition(status.conditions, "Distributed");
  // An undefined field would differ from the stored status in every comparison.
  return {
    architecture,
    stage,
    message,
    versions,
    ...(distributed?.status === "False" && { reason: distributed.reason }),
    ...(id !== undefined && { id }),
    ...(nodes !== undefined && { nodes }),
    ...(buildNode !== undefined && { buildNode }),
    ...(solution && { solution }),
  };
}

function architectureStatusOf(
  environment: Environment,
  records: Records,
  observed: Observed,
): SoftwareEnvironmentStatus {
  const { name, generation = 0 } = environment.object.metadata;
  const record = records.environments.find((one) => one.name === name) ?? { name, versions: [] };
  const progress = progressOf(environment, records, observed);
  const current = defaultVersionOf(record);
  return {
    stage: progress.stage,
    message: progress.message,
    ...(current && {
      id: current.id,
      digest: current.digest,
      size: storageSizeText(current.sizeBytes),
      prefix: environmentPrefix(current.id),
      storePath: environmentStorePath(current.id, observed.architecture),
      kernel: offersKernel(record, observed),
    }),
    ...newestOf(record, observed),
    notes: notesOf(environment, record, observed),
    versions: record.versions.map(({ retirement, isPublished: _, ...image }) => {
      const why = retirement && retentionReason(name, image.id, retirement, observed);
      const state = image.id === record.default ? "Default" : retirement ? "Old" : "New";
      return { ...image, state, ...(why !== undefined && { message: `Kept ${why}.` }) };
    }),
    conditions: conditionsOf(environment.object, progress, observed.now),
    observedGeneration: generation,
  };
}

function newestOf(record: EnvironmentRecord, observed: Observed): SoftwareEnvironmentStatus {
  const { attempt, built } = record;
  const target = targetOf(record, observed);
  const id = target ?? record.default;
  const nodes = servingNodes(observed.nodes);
  const solution = target === undefined ? attempt && reportOf(attempt, observed)?.solution : built?.solution;
  return {
    ...(id !== undefined && {
      nodes: `${nodes.filter(({ report }) => hasMountedEnvironment(report, id)).length}/${nodes.length}`,
    }),
    ...(attempt && !attempt.failure && { buildNode: attempt.node }),
    ...(solution && { solution }),
  };
}

function notesOf({ object, source }: Environment, record: EnvironmentRecord, { nodes }: Observed): string[] {
  const notes = [...source.notes];
  const current = defaultVersionOf(record);
  if (current?.hasKernel === false && object.spec.kernel !== false)
    notes.push("There is no notebook kernel. Add ipykernel to the dependencies to get one.");
  const bare = nodes.filter(({ isReady, report }) => isReady && !report).map(({ name }) => name);
  if (current && bare.length > 0)
    notes.push(
      `These nodes take no jobs until they have the package cluster-os-environments: ${bare.join(", ")}.`,
    );
  return notes;
}

function conditionsOf(
  { metadata, status }: SoftwareEnvironmentObject,
  { met, reason, message }: Progress,
  now: number,
): Condition[] {
  const nowIso = new Date(now).toISOString().replace(/\.\d+/, "");
  // A solver's error is long, so only the first unmet condition and Ready repeat it.
  const explained = ["Ready", SOFTWARE_ENVIRONMENT_CONDITIONS.find((type) => !met.includes(type))];
  return SOFTWARE_ENVIRONMENT_CONDITIONS.reduce(
    (conditions, type) =>
      setCondition(
        conditions,
        {
          type,
          ...(met.includes(type) ? { status: "True", reason: type } : { status: "False", reason }),
          message: explained.includes(type) ? message : "",
          observedGeneration: metadata.generation ?? 0,
        },
        nowIso,
      ),
    status?.conditions ?? [],
  );
}
