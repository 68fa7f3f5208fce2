/** The real plans of slurm-operator and node-agent, between models of the scheduler, the kubelet and SLURM. */
import type { Ledger, Placeholder, PodSize, PoolStatus } from "@cluster-os/api";
import {
  firstLendingState,
  planBorrowing,
  planLending,
  poolStatusOf,
  renderConfig,
  withSubmission,
  type BorrowPlan,
  type LendAction,
  type LendingState,
  type LoanJob,
  type NodeAllocation,
  type PlaceholderWrite,
  type PoolNode,
  type PoolPod,
} from "@cluster-os/slurm";
import { Timeouts } from "@cluster-os/std";
import { fits, total } from "../../src/pool/account.ts";
import { node } from "../fixtures.ts";

export interface Job {
  id: number;
  cpus: number;
  memoryMib: number;
  state: LoanJob["state"];
  isLoan: boolean;
  isUrgent: boolean;
  /** It has passed the job setup. */
  executes: boolean;
  owner?: number | undefined;
}

export const mib = (items: readonly { memoryMib: number }[]) =>
  items.reduce((sum, one) => sum + one.memoryMib, 0);

let counter = 0;

export function pod(memoryMib: number, change: Partial<PoolPod> = {}): PoolPod {
  return { uid: `p${++counter}`, comment: "pod", milliCpus: 50, memoryMib, isSystem: false, ...change };
}

/** A PC with 4 CPUs and 8 GB that runs the control plane, the operators and the hub. */
export class ModelNode {
  readonly name: string;
  readonly size: Pick<PoolStatus, "cpus" | "memoryMib" | "allowanceMib">;
  readonly allocatable: PodSize;
  pods = [pod(1170, { milliCpus: 900, isSystem: true })];
  jobs: Job[] = [];
  isDrained = false;
  isSlurmUp = true;
  /** The placeholder in the API. `applied` is the kubelet's size, and `isObserved` whether the kubelet has seen `size`. */
  object:
    { version: string; ledger: Ledger; size: PodSize; applied: PodSize; isObserved: boolean } | undefined;
  /** node-agent's cache, its file, and its status in the API. */
  watched: Placeholder | undefined;
  state: LendingState | undefined;
  status: PoolStatus;
  #allocation: NodeAllocation | undefined;
  #queried: Omit<NodeAllocation, "jobs"> | undefined;

  constructor(name: string) {
    this.name = name;
    const { nodes } = renderConfig("default", { sharing: "Pool" }, [node(name, { memoryMib: 7680 })]);
    const { cpus, memoryMib, pool } = nodes[name]!;
    this.size = { cpus, memoryMib, allowanceMib: pool!.allowanceMib };
    this.allocatable = { milliCpus: 4000, memoryMib: 7680 - 100 };
    this.status = poolStatusOf(this.size, undefined, undefined);
  }

  get placeholder(): Placeholder | undefined {
    if (!this.object) return undefined;
    const { version, ledger, size, applied, isObserved } = this.object;
    const isSettled = isObserved && size.memoryMib === applied.memoryMib;
    return { version, ledger, size, isSettled, withheldMib: Math.min(size.memoryMib, applied.memoryMib) };
  }

  get started() {
    return this.jobs.filter(({ state }) => state !== "pending");
  }

  get busyCpus() {
    return this.jobs.reduce((sum, { state, cpus }) => sum + (state === "running" ? cpus : 0), 0);
  }

  submit(memoryMib: number, cpus = 1, change: Partial<Job> = {}): Job {
    const flags = { isLoan: false, isUrgent: false, executes: false };
    const job: Job = { id: ++counter, cpus, memoryMib, state: "pending", ...flags, ...change };
    this.jobs.push(job);
    return job;
  }

  end(job: Job | undefined) {
    this.jobs = this.jobs.filter((one) => one !== job);
  }

  runSlurm() {
    if (!this.isSlurmUp || this.isDrained || !this.state) return;
    for (const job of this.jobs.toSorted((one, other) => Number(other.isUrgent) - Number(one.isUrgent))) {
      const hasRoom =
        mib([...this.started, job]) <= this.size.memoryMib && this.busyCpus + job.cpus <= this.size.cpus;
      if (job.state === "pending" && hasRoom) job.state = "running";
    }
  }

  /** What slurm-await-memory does. */
  runJobSetup() {
    if (!this.isSlurmUp || !this.state) return;
    const { loans, claimedMib } = this.state;
    for (const job of this.started.filter(({ isLoan, executes }) => !isLoan && !executes)) {
      const others = this.started.filter(
        ({ id }) => !loans.some((loan) => loan.hasStarted && loan.job === id),
      );
      job.executes = mib(others) <= this.size.memoryMib - claimedMib;
      if (!job.executes) job.state = "pending";
    }
  }

  runKubelet() {
    if (!this.object || (this.placeholder?.isSettled && this.object.size === this.object.applied)) return;
    const { size, applied } = this.object;
    const next = fits([...this.pods, size], this.allocatable) ? size : applied;
    this.object = { ...this.object, version: String(++counter), applied: next, isObserved: true };
  }

  admits(candidate: PoolPod): boolean {
    const sizes = this.object ? [this.object.size, this.object.applied] : [total([])];
    return sizes.every((size) => fits([...this.pods, size, candidate], this.allocatable));
  }

  /** The first of node-agent's two queries. Anything can happen before the second. */
  queryNode() {
    this.#queried = { cpus: this.busyCpus, memoryMib: mib(this.started), isDrained: this.isDrained };
  }

  /** With `crashes`, node-agent stops before it has recorded the jobs that it submitted. */
  runAgent(crashes = false) {
    if (!this.#queried) this.queryNode();
    const jobs = this.jobs
      .filter(({ isLoan }) => isLoan)
      .map((job) => ({ ...job, hasTimeLimit: false, reason: "Resources" }));
    const allocation = (this.#allocation = this.isSlurmUp ? { ...this.#queried!, jobs } : undefined);
    this.#queried = undefined;
    if (!this.state) return void (this.state = this.watched && firstLendingState(this.watched));
    const plan = planLending({
      poolMib: this.size.memoryMib,
      state: this.state,
      placeholder: this.watched,
      allocation,
    });
    this.state = plan.state;
    for (const action of plan.actions) this.#apply(action);
    if (crashes) this.state = plan.state;
  }

  #apply(action: LendAction) {
    if (action.kind === "submit") {
      const { id, memoryMib, cpus, owner } = action.loan;
      this.state = withSubmission(
        this.state!,
        id,
        this.submit(memoryMib, cpus || 1, { isLoan: true, owner }).id,
      );
      return;
    }
    const job = this.jobs.find(({ id }) => id === action.job)!;
    if (action.kind === "cancel") this.end(job);
    if (action.kind === "suspend") job.state = "suspended";
    if (action.kind === "prioritize") job.isUrgent = true;
  }

  watch() {
    this.watched = this.placeholder;
  }

  report() {
    this.status = poolStatusOf(this.size, this.state, this.#allocation);
  }

  write(write: PlaceholderWrite, planned: string | undefined) {
    if (planned !== this.object?.version) return;
    const version = String(++counter);
    if (write.kind === "create") this.object = { ...write, version, applied: write.size, isObserved: false };
    else
      this.object = {
        ...this.object!,
        ...write,
        version,
        ...(write.kind === "resize" && { isObserved: false }),
      };
  }
}

export class Model {
  readonly nodes: readonly ModelNode[];
  waiting: PoolPod[] = [];
  /** The UIDs of the waiting pods that have the scheduling gate. */
  gated = new Set<string>();
  now = 0;
  plan: BorrowPlan | undefined;
  /** A filter of the scheduler that slurm-operator does not know. */
  filter = (_node: ModelNode) => true;
  /** slurm-operator's caches of pods and of ClusterNodes, which lag independently. */
  #cached: { nodes: readonly Omit<PoolNode, "status">[]; waiting: readonly PoolPod[] } = {
    nodes: [],
    waiting: [],
  };
  #statuses: readonly PoolStatus[] = [];

  constructor(count: number) {
    this.nodes = Array.from({ length: count }, (_, index) => new ModelNode(`n${index}`));
    this.run(5);
  }

  remove(gone: PoolPod | undefined) {
    this.waiting = this.waiting.filter((one) => one !== gone);
    for (const one of this.nodes) one.pods = one.pods.filter((other) => other !== gone);
  }

  /** Newest first, so that pods take the room that was borrowed for others. */
  runScheduler() {
    for (const candidate of this.waiting.toReversed()) {
      const chosen = this.nodes.find((one) => this.filter(one) && one.admits(candidate));
      if (!chosen || this.gated.has(candidate.uid)) continue;
      this.remove(candidate);
      chosen.pods = [...chosen.pods, candidate];
    }
  }

  watchPods() {
    const nodes = this.nodes.map(({ name, allocatable, placeholder, pods }) => ({
      name,
      allocatable,
      placeholder,
      pods,
    }));
    this.#cached = { nodes, waiting: [...this.waiting] };
  }

  watchNodes() {
    this.#statuses = this.nodes.map(({ status }) => status);
  }

  runOperator() {
    const nodes = this.#cached.nodes.map((one, index) => ({ ...one, status: this.#statuses[index]! }));
    const waiting = this.#cached.waiting.map((one) => ({
      ...one,
      accepts: () => true,
      isGated: this.gated.has(one.uid),
    }));
    this.plan = planBorrowing({
      nodes,
      waiting,
      timers: this.plan?.timers,
      now: this.now,
      timeouts: Timeouts.DEFAULT,
    });
    for (const uid of this.plan.released) this.gated.delete(uid);
    for (const [index, one] of this.nodes.entries()) {
      const write = this.plan.writes.get(one.name);
      if (write) one.write(write, nodes[index]?.placeholder?.version);
    }
  }

  /** One step of every component, in an order without delays. */
  get steps(): readonly (() => void)[] {
    const ofNode = [
      "runKubelet",
      "watch",
      "queryNode",
      "runAgent",
      "report",
      "runSlurm",
      "runJobSetup",
    ] as const;
    return [
      () => void (this.now += 1000),
      ...(["runScheduler", "watchPods", "watchNodes", "runOperator"] as const).map(
        (name) => () => this[name](),
      ),
      ...this.nodes.flatMap((one) => ofNode.map((name) => () => one[name]())),
    ];
  }

  run(seconds: number) {
    for (let second = 0; second < seconds; second++) for (const step of this.steps) step();
  }
}
