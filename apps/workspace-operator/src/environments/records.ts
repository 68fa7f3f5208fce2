/** What the controller remembers. It is stored beside the desired state, so that both change in one write. */
import { EnvironmentId, EnvironmentImage, EnvironmentsDesired, EnvironmentSolution } from "@cluster-os/api";
import { z } from "zod";

export const RECORDS_KEY = "records.json";

/** Milliseconds of the wall clock. */
const Time = z.number();

const Retirement = z.object({
  /** replaced: the version still has its modulefile. withdrawn: it is only mounted. */
  phase: z.enum(["replaced", "withdrawn"]),
  since: Time,
  /** The newest job that this phase waits for. Set when the phase's minimum time has passed. */
  lastJobId: z.int().optional(),
});
export type Retirement = z.infer<typeof Retirement>;

const Version = EnvironmentImage.extend({
  hasKernel: z.boolean(),
  /** Whether it has been the default. Until then it has no modulefile, because some nodes may lack it. */
  isPublished: z.boolean(),
  retirement: Retirement.optional(),
});
export type Version = z.infer<typeof Version>;

const Failure = z.object({
  reason: z.string(),
  message: z.string(),
  stage: z.string().optional(),
  /** Absent if no further attempt follows. */
  retryAt: Time.optional(),
});
export type Failure = z.infer<typeof Failure>;

const Attempt = z.object({
  id: EnvironmentId,
  sourceKey: z.string(),
  settingsKey: z.string(),
  /** The ID that the version must get, because other architectures share it. */
  versionId: EnvironmentId.optional(),
  node: z.string(),
  earlierNodes: z.array(z.string()),
  startedAt: Time,
  /** Whether the node has ever reported this attempt. */
  isAcknowledged: z.boolean(),
  failure: Failure.optional(),
});
export type Attempt = z.infer<typeof Attempt>;

const EnvironmentRecord = z.object({
  name: z.string(),
  attempt: Attempt.optional(),
  /** The last build that succeeded. */
  built: z
    .object({ sourceKey: z.string(), id: EnvironmentId, solution: EnvironmentSolution.optional() })
    .optional(),
  default: EnvironmentId.optional(),
  versions: z.array(Version),
});
export type EnvironmentRecord = z.infer<typeof EnvironmentRecord>;

export const Records = z.object({
  version: z.literal(1),
  environments: z.array(EnvironmentRecord),
  removed: EnvironmentsDesired.shape.remove,
});
export type Records = z.infer<typeof Records>;

export const NO_RECORDS: Records = { version: 1, environments: [], removed: [] };

/** Whether new jobs and pods can request the version by name. */
export function isOffered({ isPublished, retirement }: Version): boolean {
  return isPublished && retirement?.phase !== "withdrawn";
}

/** Whether the attempt is running, or another one follows. */
export function isBuilding(attempt: Attempt | undefined): boolean {
  return attempt !== undefined && (!attempt.failure || attempt.failure.retryAt !== undefined);
}

/** Whether the passing of time alone can change the record. */
export function hasDeadline({ attempt, versions }: EnvironmentRecord): boolean {
  return isBuilding(attempt) || versions.some(({ retirement }) => retirement !== undefined);
}

export function defaultVersionOf(record: EnvironmentRecord): Version | undefined {
  return record.versions.find(({ id }) => id === record.default);
}
