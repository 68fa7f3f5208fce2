import {
  environmentPrefix,
  environmentStorePath,
  findCondition,
  hasMountedEnvironment,
  setCondition,
  SOFTWARE_ENVIRONMENT_CONDITIONS,
  storageSizeText,
  type Condition,
  type SoftwareEnvironmentObject,
  type SoftwareEnvironmentStatus,
} from "@cluster-os/api";
import { reportOf } from "./builds.ts";
import { servingNodes } from "./nodes.ts";
import type { Environment, Observed } from "./observed.ts";
import { offersKernel } from "./plan.ts";
import { progressOf, type Progress } from "./progress.ts";
import { defaultVersionOf, type EnvironmentRecord, type Records } from "./records.ts";
import { targetOf, whyKept } from "./versions.ts";

export function statusOf(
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
      storePath: environmentStorePath(current.id),
      kernel: offersKernel(record, observed),
    }),
    ...newestOf(record, observed),
    notes: notesOf(environment, record, observed),
    versions: record.versions.map(({ retirement, isPublished: _, ...image }) => {
      const why = retirement && whyKept(name, image.id, retirement, observed);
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

export interface StatusEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly note: string;
}

export function statusEvents(
  before: SoftwareEnvironmentStatus,
  after: SoftwareEnvironmentStatus,
): StatusEvent[] {
  const events: StatusEvent[] = [];
  const add = (reason: string, note: string): number => events.push({ type: "Normal", reason, note });
  const idsOf = ({ versions = [] }: SoftwareEnvironmentStatus): Set<string> =>
    new Set(versions.map(({ id }) => id));
  const [had, has] = [idsOf(before), idsOf(after)];
  if (after.buildNode !== undefined && after.buildNode !== before.buildNode)
    add("BuildStarted", `Assigned the build to node ${after.buildNode}.`);
  for (const id of has) if (!had.has(id)) add("Built", `Version ${id} is in the shared file system.`);
  if (after.id !== undefined && after.id !== before.id)
    add("DefaultChanged", `The default is now version ${after.id}.`);
  for (const id of had) if (!has.has(id)) add("VersionRemoved", `Removed version ${id}.`);
  return after.message === before.message ? events : [...events, ...warningsOf(after)];
}

function warningsOf({ stage, message = "", conditions }: SoftwareEnvironmentStatus): StatusEvent[] {
  const reason = findCondition(conditions, "Distributed")?.reason ?? "";
  const isFault = stage === "Failed" || stage === "Retrying" || reason === "MountFailed";
  // The API limits a note to 1024 bytes, and the solver draws trees with multibyte characters.
  const note = Buffer.from(message).toString("utf8", 0, 1000);
  return isFault ? [{ type: "Warning", reason, note }] : [];
}
