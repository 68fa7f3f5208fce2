/** The leader's loop for every kind of upgrade. A strategy decides on each step, and the driver executes it. */
import type { NodeId } from "@cluster-os/identity";
import { describeError, type Clock, type Instant, type Logger, type Timeouts } from "@cluster-os/std";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { UpgradeCluster } from "./cluster.ts";
import { MAX_CONCURRENT_FETCHES, waiting, type RolloutNode, type Status } from "./nodes.ts";
import type { StoredState } from "./stored-state.ts";

type Reads = "pause" | "controlPlaneProblem" | "storage" | "monitors" | "record";
export type RolloutCluster = Pick<UpgradeCluster, Reads | "setCordon" | "evict" | "lock" | "unlock">;

interface Rollout {
  readonly what?: string | undefined;
  /** The rollout slot: the one node that may be out of service. The driver restores it before it stores a state without it. */
  readonly turn?: { readonly node: string; readonly needsReboot: boolean } | undefined;
}

/** What a strategy knows in one pass. */
export interface Pass<State, Node, Progress> {
  readonly rollout: State;
  readonly nodes: readonly Node[];
  readonly self: NodeId;
  readonly cluster: Pick<RolloutCluster, Reads>;
  readonly timeouts: Timeouts;
  readonly signal: AbortSignal | undefined;
  /** A node's latest response, if any. Responses are not stored, because nodes repeat them on request. */
  readonly responseOf: (node: string, part: string) => Progress | undefined;
  /** Whether every pass of the last `ms` has checked this condition. */
  readonly hasLasted: (condition: string, ms: number) => boolean;
}

/** The driver acts on the fields in this order. */
export interface Step<State, Order> {
  /** Takes the slot's node out of service. While that is not possible, the reason is stored instead of the rest. */
  readonly clear?: Clearing;
  /** Stored before any order, so that another leader continues with the same node. */
  readonly change?: Partial<State>;
  /** The server whose lock on the control plane is renewed. */
  readonly lock?: RolloutNode | undefined;
  readonly send?: Dispatch<Order>;
  /** What follows from the responses. */
  readonly next?: () => Step<State, Order> | Promise<Step<State, Order>>;
}

interface Clearing {
  readonly node: RolloutNode & { readonly hasJobs: boolean };
  /** Returns undefined to accept that the reboot stalls shared storage. */
  readonly onStall: (reason: string) => Status | undefined;
}

/** The nodes get the order one after the other, until a few are busy or one fails. */
interface Dispatch<Order> {
  readonly nodes: readonly RolloutNode[];
  /** The name under which `responseOf` finds the responses. */
  readonly part: string;
  readonly order: Order;
  readonly skipsFailures?: boolean;
}

export interface Strategy<State, Node, Order, Progress> {
  /** Responses are forgotten when `id` changes. The rest is for the log. */
  identify(rollout: State): { readonly id: string; readonly title: string; readonly version?: string };
  plan(pass: Pass<State, Node, Progress>): Step<State, Order> | Promise<Step<State, Order>>;
}

export interface DriverOptions<Node, Order, Progress> {
  readonly self: NodeId;
  readonly cluster: RolloutCluster;
  readonly nodes: () => Promise<readonly Node[]>;
  /** Repeating an order only queries the progress. */
  readonly order: (node: RolloutNode, order: Order, signal?: AbortSignal) => Promise<Progress | undefined>;
  readonly timeouts: Timeouts;
  readonly clock: Pick<Clock, "now">;
  readonly logger: Logger;
}

/** Advances a stored rollout, one node at a time. Every action can be repeated, so any leader can continue it. */
export class RolloutDriver<
  State extends Rollout,
  Node extends RolloutNode,
  Order,
  Progress extends { state: string },
> {
  readonly #strategy: Strategy<State, Node, Order, Progress>;
  readonly #options: DriverOptions<Node, Order, Progress>;
  #id = "";
  readonly #responses = new Map<string, Progress | undefined>();
  /** Since when each condition of the last pass has held. */
  #since = new Map<string, Instant>();

  constructor(
    strategy: Strategy<State, Node, Order, Progress>,
    options: DriverOptions<Node, Order, Progress>,
  ) {
    this.#strategy = strategy;
    this.#options = options;
  }

  /** Runs one pass, and returns the state that it has reached. It ends early if another server has written meanwhile. */
  async round(
    store: Pick<StoredState<State>, "read" | "update">,
    signal?: AbortSignal,
  ): Promise<State | undefined> {
    const { cluster, clock, logger } = this.#options;
    const stored = await store.read();
    if (!stored) return undefined;
    const { id, title, ...fields } = this.#strategy.identify(stored);
    if (id !== this.#id) this.#responses.clear();
    this.#id = id;
    const since = new Map<string, Instant>();
    const hasLasted = (condition: string, ms: number): boolean => {
      const start = this.#since.get(condition) ?? clock.now();
      since.set(condition, start);
      return clock.now() - start >= ms;
    };
    const seen = await this.observe(signal);
    let rollout: State = stored;
    let step: Step<State, Order> | undefined = await this.#strategy.plan({ ...seen, rollout, hasLasted });
    while (step) {
      const { turn: slot, what } = rollout;
      const obstacle = step.clear && (await this.#clear(step.clear, slot?.needsReboot === true, seen.nodes));
      rollout = { ...rollout, ...(obstacle ?? step.change) };
      if (slot && !rollout.turn) await this.#returnToService(slot, seen.nodes);
      if (!(await store.update(rollout))) break;
      if (rollout.what !== what) logger.info(`${title} status changed`, { ...fields, state: rollout.what });
      if (obstacle) break;
      if (step.lock) await cluster.lock(step.lock);
      if (step.send) await this.#send(step.send, signal);
      step = await step.next?.();
    }
    this.#since = since;
    return rollout;
  }

  async observe(signal?: AbortSignal): Promise<Omit<Pass<State, Node, Progress>, "rollout" | "hasLasted">> {
    const { self, cluster, timeouts, nodes } = this.#options;
    const responseOf = (node: string, part: string): Progress | undefined =>
      this.#responses.get(`${node} ${part}`);
    return { self, cluster, timeouts, signal, responseOf, nodes: await nodes() };
  }

  /** Undefined if the node does not respond, as when it restarts. */
  order(node: RolloutNode, order: Order, signal?: AbortSignal): Promise<Progress | undefined> {
    const { logger } = this.#options;
    return this.#options.order(node, order, signal).catch((error: unknown) => {
      const level = error instanceof PeerApiError ? "warn" : "debug";
      logger[level]("an upgrade order failed", { node: node.name, reason: describeError(error) });
      return undefined;
    });
  }

  async #send({ nodes, part, order, skipsFailures }: Dispatch<Order>, signal?: AbortSignal): Promise<void> {
    let busy = 0;
    for (const node of nodes) {
      const response = await this.order(node, order, signal);
      this.#responses.set(`${node.name} ${part}`, response);
      if (!response || response.state === "working" || response.state === "trial") busy += 1;
      if (busy === MAX_CONCURRENT_FETCHES || (response?.state === "failed" && !skipsFailures)) return;
    }
  }

  async #clear(
    clearing: Clearing,
    needsReboot: boolean,
    nodes: readonly Node[],
  ): Promise<Status | undefined> {
    const { node } = clearing;
    const obstacle = needsReboot ? await this.#drain(clearing, nodes) : undefined;
    if (obstacle || node.role !== "server" || (await this.#options.cluster.lock(node))) return obstacle;
    return waiting("another node is changing the control plane");
  }

  async #drain(
    { node: { name, hasJobs }, onStall }: Clearing,
    nodes: readonly Node[],
  ): Promise<Status | undefined> {
    const { cluster } = this.#options;
    await cluster.setCordon(name, true);
    if (hasJobs) return waiting(`${name} needs a reboot, and waits for its SLURM jobs to finish`);
    // The pods of a single node have nowhere to go.
    const pods = nodes.filter(({ isAlive }) => isAlive).length > 1 ? await cluster.evict(name) : undefined;
    if (pods !== undefined) return waiting(`${name} needs a reboot, and still has pods: ${pods}`);
    const { verdict, reason } = (await cluster.storage())(name);
    if (verdict === "confirm") return onStall(reason);
    return verdict === "yes" ? undefined : waiting(`${name} cannot reboot yet: ${reason}`);
  }

  async #returnToService(slot: NonNullable<Rollout["turn"]>, nodes: readonly Node[]): Promise<void> {
    const node = nodes.find(({ name }) => name === slot.node);
    if (slot.needsReboot) await this.#options.cluster.setCordon(slot.node, false);
    if (node?.role === "server") await this.#options.cluster.unlock(node);
  }
}
