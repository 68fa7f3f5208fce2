/** slurm-operator's plan: which loans to request from which node. */
import { LOANS_MAX, type Loan } from "@cluster-os/api";
import type { Instant, Timeouts } from "@cluster-os/std";
import {
  borrowersOn,
  cpusOfCores,
  fits,
  isGranted,
  isLoanOf,
  newLoan,
  nextWrite,
  placeholderSize,
  total,
  type PlaceholderWrite,
  type PoolNode,
  type PoolPod,
} from "./account.ts";
import { planGates, type GatedPod, type GateTimers } from "./gates.ts";

/** A pod that the scheduler cannot place for lack of CPUs or memory, or has not tried to place because of its gate. */
export interface WaitingPod extends PoolPod {
  /** Whether its selectors, tolerations and devices allow a node. */
  readonly accepts: (node: string) => boolean;
  readonly isGated?: boolean;
}

/** Passed from one plan to the next. Losing it only delays the return of loans. */
export interface BorrowTimers {
  /** By loan: since when it has been granted without its pod on the node. */
  readonly unusedSince: ReadonlyMap<string, Instant>;
  /** By pod and node: the scheduler did not use a loan there, for a reason that this plan does not evaluate. */
  readonly avoidedUntil: ReadonlyMap<string, Instant>;
  readonly gates?: GateTimers;
}

export interface BorrowObserved {
  readonly nodes: readonly PoolNode[];
  /** Oldest first. */
  readonly waiting: readonly WaitingPod[];
  readonly timers: BorrowTimers | undefined;
  readonly now: Instant;
  readonly timeouts: Timeouts;
}

export interface LoanNotice {
  readonly reason: "WaitingForLoan" | "NoNodeForLoan";
  readonly note: string;
}

export interface BorrowPlan {
  /** By node. Each is valid only for the observed version of the placeholder. */
  readonly writes: ReadonlyMap<string, PlaceholderWrite>;
  /** By the UID of a waiting pod. */
  readonly notices: ReadonlyMap<string, LoanNotice>;
  /** The UIDs of the pods whose scheduling gate to remove. */
  readonly released: ReadonlySet<string>;
  readonly timers: BorrowTimers;
}

/** The kubelet rejects a pod that is scheduled just as the placeholder grows, so waiting pods get this long to take free room. */
const RETURN_MS = 10_000;
/** Longer than the scheduler's backoff. */
const SCHEDULING_MS = 30_000;
const AVOID_MS = 300_000;
/** How many loans of one owner may wait for one node. */
const QUEUED_PER_OWNER = 8;

interface Account {
  readonly node: PoolNode;
  loans: readonly Loan[];
}

type Timers = Readonly<Record<"unusedSince" | "avoidedUntil", Map<string, Instant>>>;

export function planBorrowing(observed: BorrowObserved): BorrowPlan {
  const { nodes, waiting, now } = observed;
  const timers: Timers = {
    unusedSince: new Map(),
    avoidedUntil: new Map([...(observed.timers?.avoidedUntil ?? [])].filter(([, until]) => until > now)),
  };
  const waitingByUid = new Map(waiting.map((pod) => [pod.uid, pod]));
  const accounts = nodes.map((node) => ({ node, loans: loansToKeep(node, waitingByUid, observed, timers) }));
  const notices = new Map<string, LoanNotice>();
  const gated: GatedPod[] = [];
  for (const pod of waiting) {
    const prospect = pod.isGated ? prospectOf(pod, accounts) : undefined;
    if (prospect) gated.push({ uid: pod.uid, prospect });
    if (prospect === "fits") continue;
    const notice = queue(pod, accounts, waitingByUid, timers);
    if (notice) notices.set(pod.uid, notice);
  }
  const writes = new Map<string, PlaceholderWrite>();
  for (const { node, loans } of accounts) {
    const write = nextWrite(node, loans.slice(0, LOANS_MAX));
    if (write) writes.set(node.name, write);
  }
  const { released, timers: gates } = planGates(gated, waitingByUid, observed.timers?.gates, observed);
  return { writes, notices, released, timers: { ...timers, gates } };
}

function prospectOf(pod: WaitingPod, accounts: readonly Account[]): GatedPod["prospect"] {
  const large = accounts.filter(({ node }) => pod.accepts(node.name) && isLargeEnough(node, pod));
  const hasGrant = ({ node, loans }: Account): boolean =>
    loans.some((loan) => loan.podUid === pod.uid && isGranted(node, loan));
  const fitsNow = (account: Account): boolean => {
    const { placeholder, pods, allocatable } = account.node;
    if (!placeholder) return fits([...pods, pod], allocatable);
    // Anti-affinity may keep it from the room beside another replica.
    const isReplica = pod.group !== undefined && pods.some(({ group }) => group === pod.group);
    const isFree = placeholder.isSettled && fits([...pods, placeholder.size, pod], allocatable);
    return isFree && (!isReplica || hasGrant(account));
  };
  if (large.length === 0) return "never";
  if (large.some(fitsNow)) return "fits";
  // During a failover of SLURM, the room is unknown.
  const mayLend = (account: Account): boolean => !account.node.status.free || hasRoom(account, pod);
  return large.some((account) => hasGrant(account) || mayLend(account)) ? "borrows" : "full";
}

/** The listed loans that are still needed, and new ones for the pods that are on the node without one. */
function loansToKeep(
  node: PoolNode,
  waiting: ReadonlyMap<string, WaitingPod>,
  { timers: before, now, timeouts }: BorrowObserved,
  timers: Timers,
): readonly Loan[] {
  if (!node.placeholder) return [];
  const borrowers = borrowersOn(node);
  let loans = node.placeholder.ledger.loans.map((loan) => ({
    ...loan,
    isPlaced: borrowers.some((pod) => isLoanOf(node, loan, pod)),
  }));
  const isNeeded = (loan: Loan): boolean => {
    const pod = waiting.get(loan.podUid);
    const isAwaited = pod !== undefined && isLoanOf(node, loan, pod) && pod.accepts(node.name);
    if (!isGranted(node, loan)) return isAwaited;
    if (isTaken(node, loans, borrowers, loan)) return false;
    const since = before?.unusedSince.get(loan.id) ?? now;
    timers.unusedSince.set(loan.id, since);
    if (now - since < timeouts.ms(isAwaited ? SCHEDULING_MS : RETURN_MS)) return true;
    if (isAwaited) timers.avoidedUntil.set(`${loan.podUid} ${node.name}`, now + AVOID_MS);
    return false;
  };
  for (const loan of loans.filter(({ isPlaced }) => !isPlaced))
    if (!isNeeded(loan)) loans = loans.filter((other) => other !== loan);
  for (const pod of borrowers)
    if (!loans.some((loan) => isLoanOf(node, loan, pod))) loans.push(newLoan(node, loans, pod));
  return loans;
}

/** Whether the scheduler gave the room of an unused loan to another pod, whose own loan has to replace it. */
function isTaken(
  node: PoolNode,
  loans: readonly Loan[],
  borrowers: readonly PoolPod[],
  unused: Loan,
): boolean {
  const granted = loans.filter((loan) => isGranted(node, loan));
  return (
    borrowers.some((pod) => !granted.some((loan) => isLoanOf(node, loan, pod))) &&
    !fits([...node.pods, placeholderSize(node, loans), unused], node.allocatable)
  );
}

/** Adds a loan for the pod to the best account. A queued loan moves only to a node that can grant it now. */
function queue(
  pod: WaitingPod,
  accounts: readonly Account[],
  waiting: ReadonlyMap<string, WaitingPod>,
  { avoidedUntil }: Timers,
): LoanNotice | undefined {
  const isOwn = ({ podUid }: Loan): boolean => podUid === pod.uid;
  const holders = accounts.filter(({ loans }) => loans.some(isOwn));
  if (holders.some(({ node, loans }) => loans.some((loan) => isOwn(loan) && isGranted(node, loan))))
    return undefined;
  const allowed = accounts.filter(({ node }) => pod.accepts(node.name));
  const large = allowed.filter(({ node }) => isLargeEnough(node, pod));
  const open = large.filter(
    (account) => hasQueueSlot(account, pod) && !avoidedUntil.has(`${pod.uid} ${account.node.name}`),
  );
  const chosen =
    holders.find((one) => hasRoom(one, pod)) ??
    // Replicas spread. Other pods fill one node until it has a pod for each CPU, which leaves whole nodes to jobs.
    lowest(
      open.filter((one) => hasRoom(one, pod)),
      (one) => [replicasOn(one, pod, waiting) + podsPerCpu(one), spareMib(one, pod)],
    ) ??
    holders[0] ??
    // Jobs end sooner than pods.
    lowest(open, (one) => [total(one.loans).memoryMib - one.node.status.memoryMib, -spareMib(one, pod)]);
  for (const account of holders)
    if (account !== chosen) account.loans = account.loans.filter((loan) => !isOwn(loan));
  if (!chosen) return allowed.length === 0 ? undefined : withoutLoan(pod, large.length > 0);
  if (!holders.includes(chosen)) chosen.loans = [...chosen.loans, newLoan(chosen.node, chosen.loans, pod)];
  return whileQueued(pod, chosen.node, chosen.loans.find(isOwn));
}

function isLargeEnough({ pods, allocatable, status }: PoolNode, pod: PoolPod): boolean {
  // The placeholder keeps one milli-CPU.
  const most = { milliCpus: allocatable.milliCpus - 1, memoryMib: status.allowanceMib + status.memoryMib };
  return fits([...pods.filter(({ isSystem }) => isSystem), pod], most);
}

function hasQueueSlot({ node, loans }: Account, pod: PoolPod): boolean {
  const queued = loans.filter(({ owner, isPlaced }) => owner === pod.owner && !isPlaced);
  return node.placeholder !== undefined && queued.length < QUEUED_PER_OWNER && loans.length < LOANS_MAX / 2;
}

/** The loans that wait for the node ahead of the pod's. */
function ahead({ node, loans }: Account, pod: PoolPod): readonly Loan[] {
  const index = loans.findIndex(({ podUid }) => podUid === pod.uid);
  return loans.slice(0, index < 0 ? undefined : index).filter((loan) => !isGranted(node, loan));
}

function hasRoom(account: Account, pod: PoolPod): boolean {
  return spareMib(account, pod) >= 0 && hasCpus(account, pod);
}

/** The memory that would be free after the pod's loan. */
function spareMib(account: Account, pod: PoolPod): number {
  const { node } = account;
  return (
    (node.status.free?.memoryMib ?? 0) - total([...ahead(account, pod), newLoan(node, [], pod)]).memoryMib
  );
}

/** A loan that holds no CPU still needs one to start. */
function hasCpus(account: Account, pod: PoolPod): boolean {
  const { node, loans } = account;
  const own = cpusOfCores(node, Math.max(1, newLoan(node, [], pod).cpus));
  const needed = ahead(account, pod).reduce((sum, { cpus }) => sum + cpusOfCores(node, cpus), own);
  const promised = loans.filter(({ podUid, isPlaced }) => !isPlaced && podUid !== pod.uid);
  const { milliCpus } = total([...node.pods, ...promised, pod]);
  return needed <= (node.status.free?.cpus ?? 0) && milliCpus < node.allocatable.milliCpus;
}

function replicasOn(
  { node, loans }: Account,
  { group }: PoolPod,
  waiting: ReadonlyMap<string, PoolPod>,
): number {
  const pods = [...node.pods, ...loans.flatMap(({ podUid }) => waiting.get(podUid) ?? [])];
  return group === undefined ? 0 : pods.filter((pod) => pod.group === group).length;
}

function podsPerCpu({ node, loans }: Account): number {
  return Math.floor(loans.length / node.status.cpus);
}

function lowest(accounts: readonly Account[], rank: (one: Account) => [number, number]): Account | undefined {
  return accounts
    .map((account) => ({ account, by: rank(account) }))
    .toSorted((one, other) => one.by[0] - other.by[0] || one.by[1] - other.by[1])[0]?.account;
}

function describeSize({ milliCpus, memoryMib }: PoolPod): string {
  return `${milliCpus / 1000} CPU and ${Math.ceil(memoryMib)} MiB`;
}

function withoutLoan(pod: PoolPod, fitsANode: boolean): LoanNotice {
  const size = describeSize(pod);
  return fitsANode
    ? { reason: "WaitingForLoan", note: `Waiting for a node that can borrow ${size} from SLURM.` }
    : {
        reason: "NoNodeForLoan",
        note: `No available node has ${size} for a pod, even when idle. Request less.`,
      };
}

function whileQueued(pod: PoolPod, node: PoolNode, loan: Loan | undefined): LoanNotice | undefined {
  const { job, reason } = node.status.loans.find(({ id }) => id === loan?.id) ?? {};
  // SLURM reports "None" until it has tried to start a job.
  if (reason === undefined || reason === "None") return undefined;
  const state = job === undefined ? reason : `job ${job} is in the queue (${reason})`;
  return {
    reason: "WaitingForLoan",
    note: `Waiting to borrow ${describeSize(pod)} from SLURM on ${node.name}: ${state}.`,
  };
}
