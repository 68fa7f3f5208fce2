/**
 * Moves the default and retires old versions. A version first loses its modulefile and then its image. Each step waits for
 * everything that could have picked the version up before.
 */
import { hasMountedEnvironment } from "@cluster-os/api";
import { servingNodes } from "./nodes.ts";
import { liveEnvironment, type Observed } from "./observed.ts";
import { isOffered, type EnvironmentRecord, type Retirement, type Version } from "./records.ts";

/** Time for the nodes to apply a change, and for the reports to show what started just before it. */
export const SETTLE_MS = 20_000;

/** The version that was built for the current spec. */
export function targetOf({ name, built }: EnvironmentRecord, observed: Observed): string | undefined {
  return built?.sourceKey === liveEnvironment(observed, name)?.source.key ? built?.id : undefined;
}

export function moveDefault(record: EnvironmentRecord, observed: Observed): EnvironmentRecord {
  const id = targetOf(record, observed);
  const nodes = servingNodes(observed.nodes);
  if (id === undefined || nodes.length === 0) return record;
  if (!nodes.every(({ report }) => hasMountedEnvironment(report, id))) return record;
  const versions = record.versions.map((one) => (one.id === id ? { ...one, isPublished: true } : one));
  return { ...record, default: id, versions };
}

/** `defaults` has the default versions of all environments that are not being deleted. */
export function retireVersions(
  record: EnvironmentRecord,
  defaults: ReadonlySet<string | undefined>,
  observed: Observed,
): EnvironmentRecord {
  const { name, built } = record;
  const wanted = liveEnvironment(observed, name) ? [record.default, targetOf(record, observed)] : [];
  const versions = record.versions.flatMap((version) => {
    if (wanted.includes(version.id)) return { ...version, retirement: undefined };
    // It never had a modulefile, so no job or pod has picked it up.
    if (!version.isPublished) return [];
    // Environments with the same packages share an image, which the other one now keeps.
    if (!isOffered(version) && defaults.has(version.id)) return [];
    const retirement = nextRetirement(name, version, observed);
    return retirement ? { ...version, retirement } : [];
  });
  return {
    ...record,
    built: versions.some(({ id }) => id === built?.id) ? built : undefined,
    default: versions.find((one) => one.id === record.default && isOffered(one))?.id,
    versions,
  };
}

/** Returns undefined when the image can go. */
function nextRetirement(name: string, version: Version, observed: Observed): Retirement | undefined {
  const { now, jobs } = observed;
  let { retirement } = version;
  if (!retirement) return { phase: "replaced", since: now };
  if (now >= earliestExpiry(name, retirement, observed))
    retirement = { ...retirement, lastJobId: retirement.lastJobId ?? jobs?.highest };
  if (retentionReason(name, version.id, retirement, observed) !== undefined) return retirement;
  return retirement.phase === "replaced" ? { phase: "withdrawn", since: now } : undefined;
}

function earliestExpiry(name: string, { phase, since }: Retirement, observed: Observed): number {
  const keepMs = phase === "replaced" && liveEnvironment(observed, name) ? observed.settings.keepUnusedMs : 0;
  return since + Math.max(keepMs, observed.timeouts.ms(SETTLE_MS));
}

/** What keeps a version in its phase, as the end of a sentence that starts with "Kept". */
export function retentionReason(
  name: string,
  id: string,
  retirement: Retirement,
  observed: Observed,
): string | undefined {
  const binding = observed.bindings.find((one) => one.id === id && one.environment === name);
  if (binding) return `until the claim ${binding.claim} is deleted`;
  const end = earliestExpiry(name, retirement, observed);
  if (observed.now < end) return `at least until ${new Date(end).toISOString().replace(/\.\d+/, "")}`;
  return (
    keptByJobs(id, retirement, observed) ?? keptByPods(id, retirement, observed) ?? keptByNodes(id, observed)
  );
}

function keptByJobs(id: string, { lastJobId }: Retirement, { jobs }: Observed): string | undefined {
  if (!jobs || lastJobId === undefined)
    return "until SLURM's controller reports its jobs, for which its node needs the package cluster-os-environments";
  if (jobs.versions.includes(id)) return "until the SLURM jobs that use it have ended";
  return jobs.lowest > 0 && jobs.lowest <= lastJobId
    ? `until the SLURM jobs up to ${lastJobId} have ended`
    : undefined;
}

function keptByPods(id: string, { since }: Retirement, { pods, timeouts }: Observed): string | undefined {
  if (!pods) return "until the pods have been checked";
  const pod = pods.find(
    ({ createdAt, versions }) => createdAt <= since + timeouts.ms(SETTLE_MS) || versions.includes(id),
  );
  return pod && `until the pod ${pod.name} has ended`;
}

function keptByNodes(id: string, { nodes }: Observed): string | undefined {
  const node = nodes.find(
    ({ isReady, report }) => isReady && report?.images.some((one) => one.id === id && one.inUse === true),
  );
  return node && `while a process on node ${node.name} uses it`;
}
