/**
 * node-agent's plan: how much of its node pods may use, and the jobs that hold this in SLURM.
 *
 * Memory changes hands in two steps. node-agent first writes a claim, which holds back every job that would not fit beside it. It
 * lends the memory only when a later query shows that the jobs on the node fit. So a lost or cancelled job gives nothing away twice.
 */
import { LOANS_MAX, type Loan, type Placeholder, type PoolStatus } from "@cluster-os/api";
import { z } from "zod";

const LoanRecord = z.object({
  id: z.string(),
  memoryMib: z.int(),
  isGranted: z.boolean(),
  job: z.int().optional(),
  /** Whether the job held its memory at the last query. */
  hasStarted: z.boolean(),
  /** Why the job is pending, or was rejected. */
  reason: z.string().optional(),
  /** The job that does not count against its owner's limits yet, because it had to start beyond them. */
  waivedJob: z.int().optional(),
});
export type LoanRecord = z.infer<typeof LoanRecord>;

/** Stored on the node, so that it holds through a reboot and without the API. */
export const LendingState = z.object({
  /** The memory that new jobs must leave free. */
  claimedMib: z.number(),
  /** The part of the claim that no job uses. */
  lentMib: z.number(),
  loans: z.array(LoanRecord).readonly(),
});
export type LendingState = z.infer<typeof LendingState>;

/** A job with the name of this node's loans. Its owner can change it. */
export interface LoanJob {
  readonly id: number;
  /** "unusable" if it is held, or runs elsewhere. */
  readonly state: "pending" | "running" | "suspended" | "unusable";
  readonly memoryMib: number;
  readonly hasTimeLimit: boolean;
  readonly isUrgent: boolean;
  readonly reason: string;
}

/** slurmctld's view of the node. Query the node after the state was written, and the jobs after the node. */
export interface NodeAllocation {
  readonly cpus: number;
  readonly memoryMib: number;
  readonly isDrained: boolean;
  readonly jobs: readonly LoanJob[];
}

export interface LendObserved {
  readonly poolMib: number;
  readonly state: LendingState;
  readonly placeholder: Placeholder | undefined;
  /** Undefined if slurmctld does not respond, or the node is down or unknown there. */
  readonly allocation: NodeAllocation | undefined;
}

export type LendAction =
  | { readonly kind: "submit"; readonly loan: JobRequest }
  | {
      readonly kind:
        "prioritize" | "remove-time-limit" | "waive-limits" | "restore-limits" | "suspend" | "cancel";
      readonly job: number;
    };

export type JobRequest = Pick<Loan, "id" | "comment" | "owner" | "cpus" | "memoryMib">;

export interface LendPlan {
  /** Write it before applying the actions. */
  readonly state: LendingState;
  readonly actions: readonly LendAction[];
}

/** Reasons for which SLURM starts no job of this user although the node has room, and which root cannot waive. */
const OWNER_IS_BLOCKED = /^(Assoc|QOS|Max|Invalid|Account|rejected)/;
/** Reasons that the owner can give a pending job. */
const IS_POSTPONED = /^(BeginTime|Dependency)/;

const sum = (items: readonly { readonly memoryMib: number }[]): number =>
  items.reduce((total, { memoryMib }) => total + memoryMib, 0);

/** What the scheduler can give to pods beyond their allowance. */
function offeredMib({ ledger, withheldMib }: Placeholder): number {
  return Math.max(0, ledger.fullMib - withheldMib);
}

/** Pods that are on a node when it enters the pool keep their memory. */
export function firstLendingState(placeholder: Placeholder): LendingState {
  return { claimedMib: offeredMib(placeholder), lentMib: offeredMib(placeholder), loans: [] };
}

export function planLending(observed: LendObserved): LendPlan {
  const { poolMib, state: before, placeholder, allocation } = observed;
  const records = currentRecords(observed);
  const jobsMib = allocation && jobsMemory(before, allocation);
  const roomMib = jobsMib === undefined ? 0 : poolMib - jobsMib;
  // A drained node starts no job, so it lends its free memory without one.
  const due = records.filter(({ isGranted, hasStarted }) => isGranted || hasStarted);
  for (const record of allocation?.isDrained ? records : [])
    if (!due.includes(record) && sum([...due, record]) <= roomMib) due.push(record);
  const claimedMib = Math.max(
    sum(due),
    placeholder ? offeredMib(placeholder) : 0,
    placeholder?.isSettled ? 0 : before.claimedMib,
  );
  const lentMib = Math.min(claimedMib, Math.max(before.lentMib, Math.min(before.claimedMib, roomMib)));
  const granted = due.filter(({ isGranted }) => isGranted);
  for (const record of due)
    if (!record.isGranted && sum([...granted, record]) <= lentMib) granted.push(record);
  const loans = records.map((record) => ({ ...record, isGranted: granted.includes(record) }));
  const state = { claimedMib, lentMib, loans };
  return { state, actions: allocation ? planJobs(state, placeholder, allocation) : [] };
}

/** The memory of all other jobs. Only a loan that held its memory both before and after the node's query is certain to be in it. */
function jobsMemory({ loans }: LendingState, allocation: NodeAllocation): number {
  const held = loans.filter((record) => record.hasStarted && holdsMemory(jobOf(record, allocation)));
  return Math.max(0, allocation.memoryMib - sum(held));
}

function jobOf(record: LoanRecord, { jobs }: NodeAllocation): LoanJob | undefined {
  const job = jobs.find(({ id }) => id === record.job);
  return job?.state !== "unusable" && job?.memoryMib === record.memoryMib ? job : undefined;
}

function holdsMemory(job: LoanJob | undefined): boolean {
  return job !== undefined && job.state !== "pending";
}

/** A granted loan that has left the ledger stays until the kubelet has applied the placeholder's size. */
function currentRecords({ state, placeholder, allocation }: LendObserved): readonly LoanRecord[] {
  const listed = placeholder?.ledger.loans ?? state.loans;
  const kept = state.loans.filter(
    (record) => listed.some(({ id }) => id === record.id) || (record.isGranted && !placeholder?.isSettled),
  );
  const added = listed
    .filter((loan) => !kept.some(({ id }) => id === loan.id))
    .map(({ id, memoryMib }): LoanRecord => ({ id, memoryMib, isGranted: false, hasStarted: false }));
  return [...kept, ...added].map((record) => {
    if (!allocation) return record;
    const job = jobOf(record, allocation);
    const hasStarted = holdsMemory(job);
    return { ...record, job: job?.id, hasStarted, reason: hasStarted ? undefined : (job ?? record).reason };
  });
}

function planJobs(
  { claimedMib, loans }: LendingState,
  placeholder: Placeholder | undefined,
  allocation: NodeAllocation,
): readonly LendAction[] {
  const heldMib = sum(loans.filter(({ hasStarted }) => hasStarted));
  // Loans must not keep a drain from completing. Their next jobs wait in the queue until the node is resumed.
  const cancelsJobs = allocation.isDrained && allocation.memoryMib <= heldMib;
  const actions = loans.flatMap((record): readonly LendAction[] => {
    const { id, memoryMib } = record;
    const listed = placeholder?.ledger.loans.find((loan) => loan.id === id);
    // SLURM's allocations lack memory that pods already have, so neither the queue nor a user's limits may delay this job.
    const isOwed = record.isGranted || (listed?.isPlaced === true && claimedMib > heldMib);
    const dropsOwner = isOwed && listed?.owner !== undefined && OWNER_IS_BLOCKED.test(record.reason ?? "");
    const loan = listed ?? { id, memoryMib, cpus: 0, comment: "pods" };
    const job = jobOf(record, allocation);
    if (!job && !listed && !isOwed) return [];
    if (!job) return [{ kind: "submit", loan: dropsOwner ? { ...loan, owner: undefined } : loan }];
    const isStuck = dropsOwner || (isOwed && IS_POSTPONED.test(job.reason));
    if (job.state === "pending" ? isStuck : cancelsJobs) return [{ kind: "cancel", job: job.id }];
    if (record.waivedJob === job.id) {
      if (job.state === "running") return [{ kind: "restore-limits", job: job.id }];
    } else if (isOwed && record.reason === "Licenses") return [{ kind: "waive-limits", job: job.id }];
    return adjustments(job, isOwed, listed?.cpus === 0).map((kind) => ({ kind, job: job.id }));
  });
  const strays = allocation.jobs.filter(({ id }) => !loans.some(({ job }) => job === id));
  return [...actions, ...strays.map(({ id }) => ({ kind: "cancel", job: id }) as const)];
}

function adjustments(
  job: LoanJob,
  isOwed: boolean,
  sharesCpus: boolean,
): readonly Exclude<LendAction["kind"], "submit">[] {
  if (job.state === "pending") return isOwed && !job.isUrgent ? ["prioritize"] : [];
  if (job.state !== "running") return [];
  if (job.hasTimeLimit) return ["remove-time-limit"];
  // SLURM frees the CPUs of a suspended job, but not its memory.
  return sharesCpus ? ["suspend"] : [];
}

/** Records the result of a "submit" action: the job's ID, or SLURM's error. */
export function withSubmission(state: LendingState, id: string, result: number | string): LendingState {
  const change =
    typeof result === "number" ? { job: result, reason: undefined } : { reason: `rejected: ${result}` };
  return { ...state, loans: state.loans.map((loan) => (loan.id === id ? { ...loan, ...change } : loan)) };
}

/** Records the result of an action on a job's limits. After most errors, the action is planned again. */
export function withLimitChange(
  state: LendingState,
  action: LendAction,
  error: string | undefined,
): LendingState {
  if (action.kind !== "waive-limits" && action.kind !== "restore-limits") return state;
  // This error means that no user has a limit any more.
  if (error !== undefined && !/invalid license/i.test(error)) return state;
  const waivedJob = action.kind === "waive-limits" ? action.job : undefined;
  return {
    ...state,
    loans: state.loans.map((loan) => (loan.job === action.job ? { ...loan, waivedJob } : loan)),
  };
}

export function poolStatusOf(
  size: Pick<PoolStatus, "cpus" | "memoryMib" | "allowanceMib">,
  state: LendingState | undefined,
  allocation: NodeAllocation | undefined,
): PoolStatus {
  const { loans = [], claimedMib = 0 } = state ?? {};
  const started = loans.filter(({ hasStarted }) => hasStarted);
  // slurm-operator subtracts the loans that are not granted yet.
  const lentMib = claimedMib - sum(started.filter(({ isGranted }) => !isGranted));
  const isStarting = started.some(({ isGranted }) => !isGranted);
  return {
    ...size,
    ...(allocation && {
      free: {
        cpus: Math.max(0, size.cpus - (isStarting ? 0 : allocation.cpus)),
        memoryMib: Math.max(0, Math.floor(size.memoryMib - allocation.memoryMib + sum(started) - lentMib)),
      },
    }),
    loans: loans.slice(-LOANS_MAX).map(({ id, isGranted, job, reason }) => {
      const why = allocation ? reason : "SLURM is not available on that node";
      return {
        id,
        granted: isGranted,
        ...(allocation && job !== undefined && { job }),
        ...(!isGranted && why !== undefined && { reason: why.slice(0, 256) }),
      };
    }),
  };
}
