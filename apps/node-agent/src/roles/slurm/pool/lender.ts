import type { Placeholder, PoolStatus, SlurmNodeSettings } from "@cluster-os/api";
import {
  allocationCommands,
  firstLendingState,
  lendCommand,
  parseAllocation,
  planLending,
  poolStatusOf,
  renderClaim,
  withLimitChange,
  withSubmission,
  type LendAction,
  type LendingState,
  type NodeAllocation,
} from "@cluster-os/slurm";
import { describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import type { RoleContext } from "../../role.ts";
import type { PoolHost } from "./host.ts";

/** This node's part of the pool. */
export type NodePool = NonNullable<SlurmNodeSettings["pool"]> &
  Pick<SlurmNodeSettings, "cpus" | "memoryMib"> & { readonly node: string };

/** Limits the submissions of a loan whose job fails at once, or is always held. */
const SUBMISSIONS_PER_MINUTE = 4;
/** node-agent's first report waits for this query, and a failover may wait for that report. */
const FIRST_QUERY_MS = 2000;

/** Applies the lending plan to this node. */
export class Lender {
  readonly #host: PoolHost;
  readonly #logger: Logger;
  readonly #clock: Clock;
  /** The submissions of the last minute. */
  #submitted: readonly { readonly id: string; readonly at: Instant }[] = [];
  #hasQueried = false;
  #state: LendingState | undefined;
  #allocation: NodeAllocation | undefined;

  constructor(
    host: PoolHost,
    state: LendingState | undefined,
    { clock, logger }: Pick<RoleContext, "clock" | "logger">,
  ) {
    this.#clock = clock;
    this.#host = host;
    this.#state = state;
    this.#logger = logger;
  }

  /** Whether the node has had a placeholder pod. */
  get isActive(): boolean {
    return this.#state !== undefined;
  }

  status({ cpus, memoryMib, allowanceMib }: NodePool): PoolStatus {
    return poolStatusOf({ cpus, memoryMib, allowanceMib }, this.#state, this.#allocation);
  }

  /** Queries SLURM and takes one step. Returns whether anything changed, in which case another step is due. */
  async step(pool: NodePool, placeholder: Placeholder | undefined, signal: AbortSignal): Promise<boolean> {
    const before = this.#state;
    if (!before) {
      if (placeholder) await this.#save(pool, firstLendingState(placeholder), signal);
      return placeholder !== undefined;
    }
    const allocation = await this.#query(pool.node, signal);
    const { state, actions } = planLending({
      poolMib: pool.memoryMib,
      state: before,
      placeholder,
      allocation,
    });
    await this.#save(pool, state, signal);
    this.#allocation = allocation;
    let isChanged = JSON.stringify(state) !== JSON.stringify(before);
    for (const action of actions) isChanged = (await this.#execute(action, pool, signal)) || isChanged;
    return isChanged;
  }

  /**
   * Keeps pods out of SLURM's part of the memory, whatever they requested. The limit includes the host's reserve, because the kubelet
   * evicts pods when their memory and their active page cache approach it, and a single node runs every system pod.
   */
  async limitPods(pool: NodePool, signal: AbortSignal, state = this.#state): Promise<void> {
    if (!state) return;
    await this.#host
      .limitPods(pool.allowanceMib + pool.hostMib + state.lentMib, signal)
      // cgroup v1 rejects a limit below the current use. The next pass tries again.
      .catch((error: unknown) =>
        this.#logger.warn("cannot limit the pods' memory", { error: describeError(error) }),
      );
  }

  /** Cancels the loans of a node that has left the pool. If it has left SLURM too, slurmctld ends them. */
  async leave(isMember: boolean, signal: AbortSignal): Promise<void> {
    if (!this.#state) return;
    const jobs = this.#state.loans.flatMap(({ job }) => (job === undefined ? [] : String(job)));
    if (isMember && jobs.length > 0) await this.#host.run(["scancel", "--quiet", ...jobs], signal);
    await this.#host.clear();
    this.#state = undefined;
  }

  async #query(node: string, signal: AbortSignal): Promise<NodeAllocation | undefined> {
    const [ofNode, ofJobs] = allocationCommands(node);
    const timeoutMs = this.#hasQueried ? undefined : FIRST_QUERY_MS;
    this.#hasQueried = true;
    try {
      return parseAllocation(
        node,
        await this.#host.run(ofNode, signal, timeoutMs),
        await this.#host.run(ofJobs, signal),
      );
    } catch (error) {
      signal.throwIfAborted();
      if (this.#allocation)
        this.#logger.warn("cannot query SLURM for loans", { error: describeError(error) });
      return undefined;
    }
  }

  async #save(pool: NodePool, state: LendingState, signal: AbortSignal): Promise<void> {
    const isGrowing = state.claimedMib > (this.#state?.claimedMib ?? 0);
    await this.limitPods(pool, signal, state);
    await this.#host.save(state, renderClaim(pool.node, pool.memoryMib, state), isGrowing);
    this.#state = state;
  }

  #maySubmit(id: string): boolean {
    const now = this.#clock.now();
    const recent = this.#submitted.filter(({ at }) => now - at < 60_000);
    if (recent.filter((one) => one.id === id).length >= SUBMISSIONS_PER_MINUTE) return false;
    this.#submitted = [...recent, { id, at: now }];
    return true;
  }

  async #execute(action: LendAction, pool: NodePool, signal: AbortSignal): Promise<boolean> {
    if (action.kind === "submit" && !this.#maySubmit(action.loan.id)) return false;
    const subject = action.kind === "submit" ? { loan: action.loan.comment } : { job: action.job };
    const result = await this.#host
      .run(lendCommand(action, pool.node, pool), signal)
      .then((output) => Number.parseInt(output), describeError);
    const isDone = typeof result === "number";
    if (isDone) this.#logger.info("changed a loan's job", { action: action.kind, ...subject });
    else this.#logger.warn("cannot change a loan's job", { action: action.kind, ...subject, error: result });
    const state =
      this.#state &&
      (action.kind === "submit"
        ? withSubmission(this.#state, action.loan.id, result)
        : withLimitChange(this.#state, action, isDone ? undefined : result));
    if (state && state !== this.#state) await this.#save(pool, state, signal);
    signal.throwIfAborted();
    return isDone;
  }
}
